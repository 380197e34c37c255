using Crux.System.Tests.Lab;

namespace Crux.System.Tests.Running;

/// <summary>A shell on one node, with <c>crux</c> in its PATH and the operator's key set. <c>$LAB</c> is the lab's folder.</summary>
internal sealed class OperatorShell(RunningFlock flock, FulcrumHost node, string folder)
{
    // On a busy machine a command may need more than the default of 5 s.
    private const string CruxFunction =
        """crux() { case "$*" in *--timeout*) command crux "$@" ;; *) command crux --timeout 60s "$@" ;; esac; }""";

    private static int _scripts;

    /// <summary>False in a user namespace with one uid, where instances run as its root.</summary>
    public static bool IsMachinesRoot =>
        Environment.IsPrivilegedProcess
        && File.ReadAllText("/proc/self/uid_map").Contains($"{uint.MaxValue}", StringComparison.Ordinal);

    /// <summary>The <c>crux</c> that scripts call; today's by default.</summary>
    public string Cli { get; init; } = Programs.CruxCli;

    /// <summary>The end of each daemon's log, for the message of a failed test.</summary>
    public string NodeLogs => string.Join('\n', flock.Nodes.Where(it => it.WasStarted).Select(it => it.Process.Story));

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public LabProcess Start(string script) =>
        node.Host.Start(
            $"shell{Interlocked.Increment(ref _scripts)}",
            "env",
            ["-C", folder, "sh", "-ec", $"exec 2>&1\n{CruxFunction}\n{script}"],
            new Dictionary<string, string>
            {
                ["PATH"] = $"{Path.GetDirectoryName(Cli)}:{Environment.GetEnvironmentVariable("PATH")}",
                ["LAB"] = flock.Flock.Lab.Directory.FullName,
                ["CRUX__SOCKET"] = node.Socket,
                ["CRUX__OPERATOR_KEY"] = flock.Flock.Lab.Directory.In("lab.operator"),
                ["no_proxy"] = "*",
            }
        );

    /// <summary>Runs a script until its first failure, demands an exit code, and returns its output.</summary>
    public async Task<string> RunAsync(string script, int expected = 0)
    {
        var shell = Start(script);
        var code = await shell.WaitForExitAsync(2 * RunningFlock.Limit, Cancel);
        TestContext.Current.TestOutputHelper?.WriteLine($"$ {script}\n{shell.Out}");
        if (code != expected)
            Assert.Fail($"Exit code {code}, not {expected}, of: {script}\n{shell.Story}\n{NodeLogs}");
        return shell.Out;
    }

    /// <summary>Repeats a command until it succeeds.</summary>
    public Task<string> UntilAsync(string command) =>
        RunAsync($"for try in $(seq 200); do if {command}; then exit; fi; sleep 0.2; done; exit 1");
}
