using Crux.Launcher.Networks;
using Crux.Linux;

namespace Crux.Launcher.Replicas;

/// <summary>Runs a program such as drbdadm or losetup, and waits for it.</summary>
internal static class DiskTool
{
    /// <summary>A large file system takes minutes to make, to grow or to flush.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(15);

    /// <summary>Returns its output.</summary>
    /// <exception cref="IOException">It is missing, or fails.</exception>
    public static string Run(string program, params string[] arguments)
    {
        var path = Spawner.FindTool(program)
            ?? throw new IOException($"The program {program} is missing. {ReplicaSupport.Install}");
        var (succeeded, output) = NetworkTool.Run(
            path,
            arguments,
            environment: ["PATH=/usr/sbin:/usr/bin:/sbin:/bin"],
            limit: Limit
        );
        return succeeded ? output.Trim() : throw new IOException($"{program} fails: {Summarize(output)}.");
    }

    // drbdadm ends with the command line of the program that it has called.
    private static string Summarize(string output)
    {
        var lines = output.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        var reasons = lines.Where(line => !line.StartsWith("Command '", StringComparison.Ordinal));
        return string.Join(' ', reasons.TakeLast(3)).TrimEnd('.');
    }
}
