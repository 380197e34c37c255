using System.Globalization;

namespace Crux.Linux;

/// <summary>A suspended parent of a process whose exit code matters. It does not reap, so the kernel keeps that code for any later launcher.</summary>
/// <remarks>Without it, the machine's init would inherit the process from a launcher that restarts, and discard the code.</remarks>
public sealed class ExitKeeper(ProcessHandle process) : IDisposable
{
    private const int SigStop = 19;

    private static readonly TimeSpan ForkLimit = TimeSpan.FromSeconds(30),
        ExitLimit = TimeSpan.FromSeconds(1),
        Pause = TimeSpan.FromMilliseconds(1);

    private static readonly TimeSpan QuickExit = TimeSpan.FromMilliseconds(50),
        FlushLimit = TimeSpan.FromMinutes(10);

    private int _isDisposed;

    /// <summary>The start of a command. It runs the rest as its child, in a new session, and exits as that does.</summary>
    public static string[] Command => [Spawner.Tool("setsid"), "--fork", "--wait"];

    public ProcessHandle Process => process;

    /// <summary>Null if it is gone.</summary>
    public static ExitKeeper? Adopt(int pid, ulong startTicks) =>
        ProcessHandle.Adopt(pid, startTicks) is { } found ? new(found) : null;

    /// <summary>Waits for its child, and returns the child's pid. The child must not exit before <see cref="Suspend"/>.</summary>
    /// <exception cref="IOException">It has started none.</exception>
    public int FindChild()
    {
        var deadline = Libc.BootMs + (long)ForkLimit.TotalMilliseconds;
        do
        {
            if (Children() is [var child])
                return child;
        } while (!process.WaitForExit(Pause) && Libc.BootMs < deadline);
        throw new IOException("setsid did not start the process. It needs util-linux 2.31 or later.");
    }

    /// <summary>Call it only when its pid is recorded: nobody else would ever let it continue.</summary>
    public void Suspend() => process.Signal(SigStop);

    /// <summary>Lets it reap its child, which must have exited. Returns its own wait status, which is 0 only if the child's was; null if that is unknown.</summary>
    public int? Release()
    {
        process.Signal(Libc.SigCont);
        if (!process.WaitForExit(ExitLimit))
            process.Signal(Libc.SigKill);
        return process.WaitForExit(ExitLimit) ? process.Reap() : null;
    }

    /// <summary>Call it only when the child's result is recorded.</summary>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) == 1)
            return;
        process.Signal(Libc.SigCont);
        // It is the last to leave a container's mounts, and the kernel then flushes the disk. The supervisor must not wait for that.
        if (process.WaitForExit(QuickExit))
            Finish();
        else
            new Thread(Finish) { IsBackground = true }.Start();
    }

    private void Finish()
    {
        if (Release() is null && process.WaitForExit(FlushLimit))
            process.Reap();
        process.Dispose();
    }

    private List<int> Children()
    {
        var list = $"/proc/{process.Pid}/task/{process.Pid}/children";
        return File.Exists(list)
            ?
            [
                .. File.ReadAllText(list)
                    .Split(' ', StringSplitOptions.RemoveEmptyEntries)
                    .Select(pid => int.Parse(pid, CultureInfo.InvariantCulture)),
            ]
            : ProcessStat.Find((_, stat) => stat.Parent == process.Pid);
    }
}
