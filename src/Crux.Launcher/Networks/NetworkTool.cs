using System.Text;
using Crux.Linux;
using Microsoft.Win32.SafeHandles;

namespace Crux.Launcher.Networks;

/// <summary>Runs a program such as nft or wg in the calling thread's network namespace, and waits for it.</summary>
internal static class NetworkTool
{
    /// <summary>Its callers hold locks that starts and stops need. The largest set of rules takes a few seconds.</summary>
    private static readonly TimeSpan DefaultLimit = TimeSpan.FromSeconds(30);

    /// <param name="limit">After this time it is killed, and has failed.</param>
    public static (bool Succeeded, string Output) Run(
        string path,
        string[] arguments,
        string standardInput = "",
        string[]? environment = null,
        TimeSpan? limit = null
    )
    {
        var (input, output) = (Libc.CreatePipe(), Libc.CreatePipe());
        int pid;
        using (input.Reader)
        using (output.Writer)
            pid = Spawner.Start([path, .. arguments], environment ?? [], new(output.Writer, Input: input.Reader));
        // On a thread of its own, because a program that waits in the kernel does not end at a signal.
        var running = Task.Factory.StartNew(
            () => Exchange(pid, input.Writer, standardInput, output.Reader),
            TaskCreationOptions.LongRunning
        );
        limit ??= DefaultLimit;
        if (Task.WaitAny([running], limit.Value) == 0)
            return running.GetAwaiter().GetResult();
        Libc.Kill(-pid, Libc.SigKill);
        return (false, $"{Path.GetFileName(path)} did not end within {limit.Value.TotalSeconds:0.#} s");
    }

    private static (bool Succeeded, string Output) Exchange(
        int pid,
        SafeFileHandle input,
        string text,
        SafeFileHandle output
    )
    {
        string printed;
        int status;
        try
        {
            using var reader = new StreamReader(new FileStream(output, FileAccess.Read, bufferSize: 0));
            // These programs read all of their input before they write.
            using (var stream = new FileStream(input, FileAccess.Write, bufferSize: 0))
                stream.Write(Encoding.ASCII.GetBytes(text));
            printed = reader.ReadToEnd();
        }
        finally
        {
            Libc.WaitPid(pid, out status, 0);
        }
        return (status == 0, printed);
    }
}
