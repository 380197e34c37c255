using System.Runtime.InteropServices;

namespace Crux.Linux;

/// <summary>Whoever reads this process's output: the other end of a pipe. .NET hides from those who write that it has left.</summary>
public static partial class OutputReader
{
    private const int Output = 1;
    private const int Forever = -1;

    /// <summary>Ends when nobody reads the output any more. Of a file or a screen that is never.</summary>
    public static Task LeaveAsync()
    {
        var left = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        new Thread(() =>
        {
            // Nothing is asked for: what ends the wait is an error, or a signal.
            var output = new Descriptor { Number = Output };
            while (Poll(ref output, 1, Forever) <= 0)
            {
            }
            left.SetResult();
        })
        { IsBackground = true }.Start();
        return left.Task;
    }

    [LibraryImport("libc", EntryPoint = "poll")]
    private static partial int Poll(ref Descriptor descriptor, nuint count, int milliseconds);

    /// <summary><c>struct pollfd</c>.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct Descriptor
    {
        public int Number;
        public short Asked;
        public short Found;
    }
}
