using System.Text;
using Crux.Contracts.Instances;
using Crux.Linux;
using Microsoft.Win32.SafeHandles;

namespace Crux.Launcher.Launching;

/// <summary>Runs the process of an exec check to its end.</summary>
internal static class ExecCheck
{
    /// <summary>So much of a failed check's output goes into its reason.</summary>
    private const int MaxReasonLength = 200;

    /// <summary>So much is masked first, so that no secret is cut in two.</summary>
    private const int MaxOutputBytes = 64 << 10;

    /// <summary>Returns why the check failed, or null if it exited with 0 in time.</summary>
    public static string? Run(Func<SafeFileHandle, ProcessHandle> start, TimeSpan timeout, SecretMask secrets)
    {
        var ends = Libc.CreatePipe();
        using SafeFileHandle reader = ends.Reader,
            writer = ends.Writer;
        using var process = start(writer);
        var output = new List<byte>();
        var buffer = new byte[4096];
        var deadline = Libc.BootMs + (long)timeout.TotalMilliseconds;
        while (
            Libc.BootMs < deadline
            && Poller
                .Wait([process.Handle.Number(), reader.Number()], TimeSpan.FromMilliseconds(deadline - Libc.BootMs))
                .Contains(reader.Number())
        )
            output.AddRange(
                buffer.AsSpan(
                    0,
                    Math.Clamp((int)Libc.Read(reader, buffer, buffer.Length), 0, MaxOutputBytes - output.Count)
                )
            );
        var exited = process.WaitForExit(TimeSpan.Zero);
        process.KillGroups();
        process.WaitForExit(TimeSpan.MaxValue);
        var status = process.Reap();
        if (!exited)
            return $"no result within {timeout.TotalSeconds:0.#} s";
        if (status == 0)
            return null;
        var masked = secrets.Apply(Encoding.UTF8.GetString([.. output]));
        var text = string.Concat(masked.EnumerateRunes().Take(MaxReasonLength)).ReplaceLineEndings(" ").Trim();
        return Lifecycle.Describe(status, outOfMemory: false) + (text.Length > 0 ? $": {text}" : "");
    }
}
