using System.Text;
using Crux.Contracts.Instances;
using Crux.Linux;
using Microsoft.Win32.SafeHandles;

namespace Crux.Launcher.Launching;

/// <summary>Runs the exec check of one instance, one process at a time.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class ExecCheck
{
    /// <summary>So much of a failed check's output goes into its reason.</summary>
    private const int MaxReasonLength = 200;

    /// <summary>So much is masked first, so that no secret is cut in two.</summary>
    private const int MaxOutputBytes = 64 << 10;

    private static readonly TimeSpan KillLimit = TimeSpan.FromSeconds(2);

    private bool _isRunning;

    /// <summary>Returns why the check failed, or null if it exited with 0 in time.</summary>
    public string? Run(Func<SafeFileHandle, ProcessHandle> start, TimeSpan timeout, SecretMask secrets)
    {
        var ends = Libc.CreatePipe();
        using SafeFileHandle reader = ends.Reader,
            writer = ends.Writer;
        if (Interlocked.Exchange(ref _isRunning, true))
            return "the previous check is still running";
        var process = Start(() => start(writer));
        var output = ReadUntilExit(process, reader, timeout);
        var hasExited = process.WaitForExit(TimeSpan.Zero);
        process.KillGroups();
        int? status = null;
        // A process that waits for a dead disk does not die. The check has failed all the same, and must say so now.
        if (process.WaitForExit(KillLimit))
            status = Reap(process);
        else
            LauncherHost.Background(() => Reap(process));
        if (!hasExited)
            return $"no result within {timeout.TotalSeconds:0.#} s";
        if (status == 0)
            return null;
        var masked = secrets.Apply(Encoding.UTF8.GetString([.. output]));
        var text = string.Concat(masked.EnumerateRunes().Take(MaxReasonLength)).ReplaceLineEndings(" ").Trim();
        return Lifecycle.Describe(status, outOfMemory: false) + (text.Length > 0 ? $": {text}" : "");
    }

    private static List<byte> ReadUntilExit(ProcessHandle process, SafeFileHandle reader, TimeSpan timeout)
    {
        var output = new List<byte>();
        var buffer = new byte[4096];
        var deadline = Libc.BootMs + (long)timeout.TotalMilliseconds;
        while (deadline - Libc.BootMs is > 0 and var leftMs)
        {
            var ready = Poller.Wait([process.Handle.Number(), reader.Number()], TimeSpan.FromMilliseconds(leftMs));
            if (!ready.Contains(reader.Number()))
                break;
            var count = (int)Libc.Read(reader, buffer, buffer.Length);
            output.AddRange(buffer.AsSpan(0, Math.Clamp(count, 0, MaxOutputBytes - output.Count)));
        }
        return output;
    }

    private ProcessHandle Start(Func<ProcessHandle> start)
    {
        try
        {
            return start();
        }
        catch
        {
            Volatile.Write(ref _isRunning, false);
            throw;
        }
    }

    private int? Reap(ProcessHandle process)
    {
        using (process)
        {
            process.WaitForExit(TimeSpan.MaxValue);
            Volatile.Write(ref _isRunning, false);
            return process.Reap();
        }
    }
}
