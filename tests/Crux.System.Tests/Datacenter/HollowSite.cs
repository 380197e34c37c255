using Crux.Hollow.Site;
using Crux.System.Tests.Lab;

namespace Crux.System.Tests.Datacenter;

/// <summary>Real nodes and hollow ones, on the hosts of one lab. tests/Crux.Hollow/README.md says what is real in each.</summary>
internal sealed class HollowSite : IAsyncDisposable
{
    private static readonly TimeSpan LookPeriod = TimeSpan.FromMilliseconds(100);

    private static readonly Dictionary<string, string> HollowRuntime = new()
    {
        // 400 MB between collections, each of which stops thousands of nodes.
        ["DOTNET_GCgen0size"] = "18000000",
        ["DOTNET_GCGen0MaxBudget"] = "18000000",
        ["DOTNET_gcConcurrent"] = "0",
        ["DOTNET_ThreadPool_ForceMaxWorkerThreads"] = "2",
        // .NET would read every authority that the machine trusts, and no node needs one.
        ["SSL_CERT_FILE"] = "/dev/null",
        ["SSL_CERT_DIR"] = "/dev/null",
    };

    private readonly LabFlock _flock;
    private readonly SiteEtcd? _etcd;
    private readonly CancellationToken _cancellationToken;
    private readonly byte[] _power,
        _incarnations;
    private readonly List<SharedFile<Tally>> _tallies;
    private List<LabProcess> _hollow = [];

    private HollowSite(LabFlock flock, int nodes, bool usesEtcd, CancellationToken cancellationToken)
    {
        _flock = flock;
        _cancellationToken = cancellationToken;
        _etcd = usesEtcd ? new SiteEtcd(flock.Lab.Hosts[^1], flock.Lab.Directory) : null;
        _power = new byte[nodes];
        _incarnations = new byte[nodes];
        Layout = new SiteLayout(nodes);
        Files = new SiteFiles(flock.Lab.Directory.FullName);
        Real = new RealNodes(flock, Files, _etcd?.Flags ?? [], cancellationToken);
        _tallies = [.. Enumerable.Range(0, Layout.Processes).Select(Files.TallyOf)];
    }

    public SiteLayout Layout { get; }

    public SiteFiles Files { get; }

    /// <summary>For one step of the day.</summary>
    public TimeSpan Limit => TimeSpan.FromMinutes(Math.Max(5, Layout.Nodes / 500));

    public RealNodes Real { get; }

    /// <summary>At most a fraction of a second old.</summary>
    public Tally Tally => _tallies.Aggregate(new Tally(), (sum, file) => sum.Plus(file.Read() ?? new Tally()));

    public double HollowCpuSeconds => _hollow.Sum(process => process.CpuSeconds);

    /// <summary>Of the keepers that run and don't lead the flock, or of etcd.</summary>
    public double StoreCpuSeconds =>
        _etcd?.Process.CpuSeconds
        ?? Real.All.Where(node => node != Real.Leader && !node.Process.HasExited).Sum(node => node.Process.CpuSeconds);

    private IEnumerable<LabHost> HollowHosts => _flock.Lab.Hosts.Skip(RealNodes.Count).Take(Layout.Processes);

    /// <summary>Returns when the real nodes are sealed. The hollow ones are ready, and switched off.</summary>
    public static async Task<HollowSite> StartAsync(int nodes, bool usesEtcd, CancellationToken cancellationToken)
    {
        var flock = await LabFlock.CreateAsync(
            RealNodes.Count + new SiteLayout(nodes).Processes + (usesEtcd ? 1 : 0),
            cancellationToken
        );
        var site = new HollowSite(flock, nodes, usesEtcd, cancellationToken);
        try
        {
            await site.PrepareAsync();
            site.StartHollow();
            site._etcd?.Start();
            await site.Real.StartAndSealAsync(hasKeepers: !usesEtcd);
            await site.WhenHollowReadyAsync();
            return site;
        }
        catch
        {
            await site.DisposeAsync();
            throw;
        }
    }

    public void Switch(IEnumerable<int> nodes, bool isOn)
    {
        foreach (var node in nodes.Where(node => (_power[node] != 0) != isOn))
            _power[node] = isOn ? ++_incarnations[node] : (byte)0;
        Files.Power.Write(_power);
    }

    /// <summary>Kills every process of the site.</summary>
    public async Task CutPowerAsync()
    {
        var processes = _hollow
            .Concat(Real.All.Select(node => node.Process))
            .Concat(_etcd is null ? [] : [_etcd.Process])
            .ToList();
        // All stop before any closes its sockets, so that none sees another fail.
        processes.ForEach(process => process.Signal(LabSignal.Stop));
        processes.ForEach(process => process.Signal(LabSignal.Kill));
        foreach (var process in processes)
            await process.WaitForExitAsync(Limit, _cancellationToken);
        Switch(Layout.All, isOn: false);
        _tallies.ForEach(file => file.Delete());
        Files.Flock.Delete();
        Files.Plans.Delete();
    }

    /// <summary>Starts the real nodes again. The hollow ones are ready afterwards, and switched off.</summary>
    public async Task RestartAsync()
    {
        StartHollow();
        await WhenHollowReadyAsync();
        _etcd?.Start();
        await Real.StartAllAsync();
        await Eventually.HoldsAsync(Limit, () => Files.Flock.Read() is null ? Real.Stories : null, _cancellationToken);
    }

    /// <summary>Waits until the tally meets a condition, and returns it.</summary>
    public async Task<Tally> WhenAsync(string what, Func<Tally, bool> holds)
    {
        using var limit = new CancellationTokenSource(Limit);
        for (
            ;
            !limit.IsCancellationRequested && !_hollow.Exists(process => process.HasExited);
            await Task.Delay(LookPeriod, _cancellationToken)
        )
        {
            if (Tally is var tally && holds(tally))
                return tally;
        }
        throw new TimeoutException(
            $"Waited in vain until {what}: {Tally}\n{Real.Stories}\n{string.Join('\n', _hollow.Select(it => it.Story))}"
        );
    }

    public ValueTask DisposeAsync() => _flock.DisposeAsync();

    private async Task PrepareAsync()
    {
        Directory.CreateDirectory(Files.States);
        await RunAsync(
            _flock.Lab.Start("keys", Programs.Hollow, "keys", "--site", Files.Folder, "--nodes", $"{Layout.Nodes}")
        );
        foreach (var host in _flock.Lab.Hosts)
        {
            var routes = HollowHosts.Select(
                (owner, process) =>
                    owner == host
                        ? $"ip route add local {SiteLayout.RangeOf(process)} dev lo; mount -t tmpfs hollow {Files.States}"
                        : $"ip route add {SiteLayout.RangeOf(process)} via {owner.Address}"
            );
            await RunAsync(host.Start("routes", "sh", ["-ec", string.Join('\n', routes)]));
        }

        async Task RunAsync(LabProcess process)
        {
            if (await process.WaitForExitAsync(Limit, _cancellationToken) != 0)
                throw new InvalidOperationException(process.Story);
        }
    }

    private void StartHollow()
    {
        string[] flags =
        [
            "--site",
            Files.Folder,
            "--flock",
            "lab",
            "--bloc",
            "tests",
            "--flock-file",
            Real.All[0].FlockFile,
            .. _etcd?.Flags ?? [],
        ];
        _hollow = [.. HollowHosts.Select(Start)];

        // The large ones stand for other machines, so they get only the CPU that the real nodes leave.
        LabProcess Start(LabHost host, int process) =>
            host.Start(
                $"hollow{process}",
                "nice",
                ["-n", process == 0 ? "0" : "19", Programs.Hollow, "nodes", "--process", $"{process}", .. flags],
                HollowRuntime
            );
    }

    private Task<Tally> WhenHollowReadyAsync() =>
        WhenAsync("the hollow nodes have their keys", _ => _tallies.TrueForAll(file => file.Read() is not null));
}
