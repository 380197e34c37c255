using Crux.System.Tests.Lab;
using Crux.System.Tests.Running;

namespace Crux.System.Tests.Compatibility;

/// <summary>Today's programs on a lab's host, whose <c>/mnt</c> has the files that <c>tests/freeze-release</c> has frozen.</summary>
internal sealed class FrozenNode(NetLab lab) : IAsyncDisposable
{
    private const string StopInstances = "fulcrum launcher --state /mnt/state --stop-all";

    private LabProcess? _daemon;
    private int _scripts;

    public static string Folder => Path.Combine(Programs.Root, "tests", "Crux.System.Tests", "Compatibility");

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public Task UnpackAsync(string version) =>
        RunAsync(
            $"""
            mkdir -m 755 $LAB/mnt
            mount --bind $LAB/mnt /mnt
            tar --extract --numeric-owner --xattrs --xattrs-include='*' --file '{Folder}/{version}/files.tar.xz' --directory /mnt
            """
        );

    public void Start() =>
        _daemon = StartScript(
            """
            exec fulcrum run --flock lab --bloc tests --flock-file /mnt/lab.flock --name node1 --state /mnt/state \
                --socket $CRUX__SOCKET --s3 127.0.0.1:9000 --consent /mnt/consent
            """
        );

    /// <summary>Runs a script with the functions of <c>steps.sh</c> until its first failure, and returns its standard output.</summary>
    public async Task<string> RunAsync(string script)
    {
        var shell = StartScript(script);
        var code = await shell.WaitForExitAsync(2 * RunningFlock.Limit, Cancel);
        TestContext.Current.TestOutputHelper?.WriteLine($"$ {script}\n{shell.Out}{shell.Error}");
        Assert.True(code == 0, $"{script}\n{shell.Story}\n{_daemon?.Story}");
        return shell.Out;
    }

    public async Task PowerOffAsync()
    {
        if (_daemon is null)
            return;
        _daemon.Signal(LabSignal.Kill);
        await _daemon.WaitForExitAsync(RunningFlock.Limit, CancellationToken.None);
        _daemon = null;
        var stop = StartScript(StopInstances);
        Assert.True(await stop.WaitForExitAsync(RunningFlock.Limit, CancellationToken.None) == 0, stop.Story);
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            await PowerOffAsync();
        }
        finally
        {
            await lab.DisposeAsync();
        }
    }

    private LabProcess StartScript(string script)
    {
        string?[] path =
        [
            Path.GetDirectoryName(Programs.CruxCli),
            Path.GetDirectoryName(Programs.Fulcrum),
            Environment.GetEnvironmentVariable("PATH"),
        ];
        var variables = new Dictionary<string, string>
        {
            ["PATH"] = string.Join(':', path),
            ["LAB"] = lab.Directory.FullName,
            ["CRUX__SOCKET"] = lab.Directory.In("node1.sock"),
        };
        return lab.Hosts[0]
            .Start($"script{++_scripts}", "sh", ["-ec", $". '{Folder}/steps.sh'\ncd /mnt\n{script}"], variables);
    }
}
