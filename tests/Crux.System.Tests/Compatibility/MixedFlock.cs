using Crux.System.Tests.Lab;
using Crux.System.Tests.Running;

namespace Crux.System.Tests.Compatibility;

/// <summary>Chooses which release each node of a flock runs, and which one leads. At most one daemon is down at a time.</summary>
internal sealed class MixedFlock(RunningFlock flock)
{
    /// <summary>Where each node serves S3, in its own network namespace.</summary>
    public const string S3Address = "127.0.0.1:9000";

    /// <summary>The test fails if so many elections don't give the wanted leader.</summary>
    private const int MaxElections = 12;

    public IReadOnlyList<FulcrumHost> Nodes => flock.Nodes;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    /// <summary>Starts the last release on every node, and seals the flock with its CLI.</summary>
    public async Task StartOldAsync()
    {
        flock.Write("consent", $"mount \"{flock.Flock.Lab.Directory.FullName}\"\n");
        foreach (var node in Nodes)
            Start(node, Release.Old);
        await flock.Flock.WhenWholeAsync(Nodes, RunningFlock.Limit, Cancel);
        await Shell(Release.Old).RunAsync($"crux flock seal --expect {Nodes.Count}");
        await WhenSettledAsync();
    }

    public List<FulcrumHost> NodesOf(Release release) => [.. Nodes.Where(node => node.Program == release.Fulcrum)];

    /// <summary>A shell with the CLI of a release, on the given node or else on the first.</summary>
    public OperatorShell Shell(Release release, FulcrumHost? node = null) =>
        new(flock, node ?? Nodes[0], flock.Flock.Lab.Directory.FullName) { Cli = release.Cli };

    public Task<FulcrumHost> LeaderAsync() => WhenElectedAsync(Nodes);

    /// <summary>Replaces a node's daemon and launcher with today's, as the package does.</summary>
    public async Task UpgradeAsync(FulcrumHost node)
    {
        await RestartAsync(node, Release.Today, LabSignal.Terminate, withLauncher: true);
        await WhenSettledAsync();
    }

    /// <summary>Replaces only the daemon, as an overlay does.</summary>
    public async Task UpgradeDaemonAsync(FulcrumHost node)
    {
        await RestartAsync(node, Release.Today, LabSignal.Terminate);
        await WhenSettledAsync();
    }

    /// <summary>Replaces only the launcher, as a new image under an overlay does.</summary>
    public async Task UpgradeLauncherAsync(FulcrumHost node)
    {
        var daemon = node.Program == Release.Old.Fulcrum ? Release.Old : Release.Today;
        await RestartAsync(node, daemon, LabSignal.Terminate, withLauncher: true);
        await WhenSettledAsync();
    }

    /// <summary>Restarts the leader's daemon until a node of the wanted release leads. No node changes its release.</summary>
    public async Task ElectAsync(Release wanted)
    {
        for (var elections = 0; ; elections++)
        {
            var leader = await LeaderAsync();
            if (leader.Program == wanted.Fulcrum)
                break;
            Assert.True(elections < MaxElections, $"No node with {wanted.Fulcrum} leads after {elections} elections.");

            // A leader that stops names its successor, and two nodes may always name each other. After a crash any voter can win.
            var signal = elections == 0 ? LabSignal.Terminate : LabSignal.Kill;
            await RestartAsync(leader, wanted == Release.Old ? Release.Today : Release.Old, signal);
        }
        await WhenSettledAsync();
    }

    // A new proctor changes nothing at first. Only after that wait can a test see whether it stops something.
    public Task<string> WhenSettledAsync() =>
        Shell(Release.Old).UntilAsync("""crux ps --json | grep -q '"complete":true'""");

    public List<int> LaunchersOf(Release release, FulcrumHost? node = null) =>
        flock.Pids(Programs.LauncherOf(release.Fulcrum), node);

    private void Start(FulcrumHost node, Release release)
    {
        node.Program = release.Fulcrum;
        node.Start("--s3", S3Address, "--consent", flock.Flock.Lab.Directory.In("consent"));
    }

    private async Task RestartAsync(FulcrumHost node, Release release, LabSignal signal, bool withLauncher = false)
    {
        await Shell(Release.Old, node).UntilAsync($"crux node safe-to-stop {node.Name}");
        node.Process.Signal(signal);
        await node.Process.WaitForExitAsync(RunningFlock.Limit, Cancel);

        if (withLauncher)
            await EndLauncherAsync(node, startsNew: release == Release.Old);
        // A leader that returned before the election could win it.
        await WhenElectedAsync([.. Nodes.Where(other => other != node)]);
        Start(node, release);
        await flock.Flock.WhenWholeAsync(Nodes, RunningFlock.Limit, Cancel);
    }

    /// <param name="startsNew">Whether to start today's. Otherwise the next daemon starts its own.</param>
    private async Task EndLauncherAsync(FulcrumHost node, bool startsNew)
    {
        var pid = Assert.Single(LaunchersOf(Release.Old, node));
        var command = await File.ReadAllTextAsync($"/proc/{pid}/cmdline", Cancel);
        await Shell(Release.Old, node).RunAsync($"kill {pid}");
        await Eventually.HoldsAsync(
            RunningFlock.Limit,
            () => LaunchersOf(Release.Old, node) is [] ? null : "The launcher still runs.",
            Cancel
        );
        if (!startsNew)
            return;
        node.Host.Start($"launcher-{node.Name}", Release.Today.Fulcrum, command.Split('\0')[1..^1]);
        // A daemon that finds no launcher starts its own.
        await Shell(Release.Old, node).UntilAsync("ss -Hlx | grep 'launcher.*sock'");
    }

    /// <summary>Waits until the given nodes agree on an elected leader among them.</summary>
    private async Task<FulcrumHost> WhenElectedAsync(IReadOnlyList<FulcrumHost> nodes)
    {
        FulcrumHost? leader = null;
        await Eventually.HoldsAsync(
            RunningFlock.Limit,
            async () =>
            {
                var statuses = await Task.WhenAll(nodes.Select(node => node.StatusAsync()));
                var names = statuses
                    .Select(status => status is { LeaderFenced: true } ? status.LeaderName : "nobody")
                    .ToList();
                leader = nodes.FirstOrDefault(node => names.TrueForAll(name => name == node.Name));
                return leader is null ? $"The nodes follow {string.Join(", ", names)}." : null;
            },
            Cancel
        );
        return leader!;
    }
}
