using System.Text;
using Crux.Contracts.Instances;
using Crux.Hollow.Site;
using Crux.Launcher.Disks;
using Crux.Launcher.Protocol;
using Crux.Machines.Registry;
using Crux.Node.Systems;
using Crux.Picket;
using Crux.Picket.Discovery;
using Crux.Plumbing;
using Crux.Services;

namespace Crux.Hollow.Nodes;

/// <summary>A picket that starts nothing. It reports the phases of its instances, and registers them with picket's own code.</summary>
internal sealed class HollowPicket(NodeContext node) : INodeSystem, IPicket
{
    private static readonly TimeSpan ShortestWait = TimeSpan.FromMilliseconds(10);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, HollowInstance> _instances = [];
    private readonly Dictionary<string, Instant> _leases = [];
    private readonly Latest<IReadOnlyList<TrackedInstance>> _tracked = new([]);
    private readonly StageDriver _stages = new(node.Heartbeater);
    private readonly Wakeup _wakeup = new(node.Clock.Time);
    private int _starts,
        _stops;

    public Tally Tally { get; private set; } = new();

    public IReadOnlyList<VolumeStatus> Volumes => [];

    public bool HasPrivateNetworks => false;

    public IEnumerable<string> ContainerAttributes => [];

    public Task RunAsync(CancellationToken stopping)
    {
        var registrar = new Registrar(
            node.Heartbeater,
            node.Clock.Time,
            new PicketReporter(node.Loggers.CreateLogger("Crux.Picket"))
        );
        return Loops.UntilFirstEndsAsync(stopping, AdvanceAsync, _stages.RunAsync, token =>
            registrar.RunAsync(_tracked.WatchAsync(token), token)
        );
    }

    public IAsyncEnumerable<IReadOnlyList<InstanceStatus>> WatchAsync(CancellationToken cancellationToken) =>
        _tracked
            .WatchAsync(cancellationToken)
            .Select(IReadOnlyList<InstanceStatus> (all) => [.. all.Select(it => it.Status)]);

    public Task UnpackAsync(
        string image,
        bool isLikeDocker,
        IReadOnlyList<string> paths,
        CancellationToken cancellationToken
    ) => Task.CompletedTask;

    public Task<MountState> InspectMountAsync(MountSpec mount, CancellationToken cancellationToken) =>
        Task.FromResult(new MountState());

    public Task StartAsync(InstanceSpec spec, IReadOnlyList<string> paths, CancellationToken cancellationToken) =>
        Change(() =>
        {
            if (_instances.GetValueOrDefault(spec.Id) is null or { Phase: InstancePhase.Stopped })
                _instances[spec.Id] = new HollowInstance(
                    spec,
                    node.Facts.Name,
                    ++_starts,
                    _leases.GetValueOrDefault(spec.Id),
                    node.Clock.Now()
                );
        });

    public Task StopAsync(string id, CancellationToken cancellationToken) =>
        Change(() =>
        {
            if (
                _instances.GetValueOrDefault(id)
                is not { Phase: not (InstancePhase.Stopping or InstancePhase.Stopped) } instance
            )
                return;
            _stops++;
            instance.Stop(node.Clock.Now());
        });

    public Task ExtendLeaseAsync(string id, Instant until, CancellationToken cancellationToken) =>
        Change(() =>
        {
            _leases[id] = until;
            // A lease that has already ended must count, even if this process was too busy to notice.
            _instances.GetValueOrDefault(id)?.Advance(node.Clock.Now());
            _instances.GetValueOrDefault(id)?.ExtendLease(until);
        });

    public void Stage(IReadOnlyList<(string Instance, Staging Staging)> stages) => _stages.Apply(stages);

    public IAsyncEnumerable<OutputChunk> ReadLogAsync(
        string id,
        int tailLines,
        bool follow,
        CancellationToken cancellationToken,
        long sinceUnixMs = 0,
        long? from = null
    )
    {
        var started = _tracked.Current.Select(it => it.Status).Where(status => status.Id == id);
        return started
            .Select(it => new OutputChunk(
                Encoding.UTF8.GetBytes($"{id} has started\n"),
                [it.StartedUnixMs],
                IsCaughtUp: true
            ))
            .ToAsyncEnumerable();
    }

    public IReadOnlyList<ResourceUse> ReadUsage() =>
        [
            .. _tracked
                .Current.Where(it => it.Status.Pid != 0)
                .Select(it => new ResourceUse(it.Status, CpuSecondsOf(it), 0, 0, 0)),
        ];

    public DiskRoom ReadDisk() => new(TotalBytes: 1L << 40, FreeBytes: 1L << 40, UsedBytes: 0);

    public Task<DiskUse> MeasureDiskAsync(bool prune, CancellationToken cancellationToken) => throw NoProcess();

    public Task RenderAsync(InstanceSpec spec, CancellationToken cancellationToken) => throw NoProcess();

    public Task RemoveVolumeAsync(string id, CancellationToken cancellationToken) => throw NoProcess();

    public IAsyncEnumerable<ExecOutput> ExecAsync(
        Launcher.Protocol.ExecCall command,
        IAsyncEnumerable<TerminalInput> input,
        Func<CancellationToken, Task>? start,
        CancellationToken cancellationToken
    ) => throw NoProcess();

    // It uses 40% of its 'cpu' line. Readings that are a second apart give anything from 10% to 70%.
    private double CpuSecondsOf(TrackedInstance instance)
    {
        var seconds = (node.Clock.Now() - Instant.Zero).TotalSeconds;
        return instance.View.Spec.CpuMillis / 1_000.0 * ((0.4 * seconds) + (0.3 * Random.Shared.NextDouble()));
    }

    private static InstanceRefusedException NoProcess() => new("A hollow node has no processes and no volumes.");

    private Task Change(Action change)
    {
        lock (_gate)
            change();
        _wakeup.Set();
        return Task.CompletedTask;
    }

    private async Task AdvanceAsync(CancellationToken stopping)
    {
        while (true)
        {
            var due = Advance();
            var now = node.Clock.Now();
            var wait = due == Instant.Never ? Timeout.InfiniteTimeSpan : Instant.Max(due, now + ShortestWait) - now;
            await _wakeup.WaitAsync(wait, stopping);
        }
    }

    private Instant Advance()
    {
        lock (_gate)
        {
            var now = node.Clock.Now();
            foreach (var instance in _instances.Values)
                instance.Advance(now);
            var tracked = _instances.Values.Select(instance => instance.Tracked).ToList();
            if (!tracked.SequenceEqual(_tracked.Current, ReferenceEqualityComparer.Instance))
                Publish(tracked);
            return _instances.Values.Select(instance => instance.Due).Append(Instant.Never).Min();
        }
    }

    private void Publish(List<TrackedInstance> tracked)
    {
        _stages.Apply(new Snapshot { Instances = { tracked.Select(it => it.View) } });
        _tracked.Publish(tracked);
        var serving = _instances.Values.Where(instance => instance.Phase == InstancePhase.Serving).ToList();
        Tally = new Tally
        {
            Live = _instances.Values.Count(instance => instance.Phase != InstancePhase.Stopped),
            Serving = serving.Count,
            Placement = serving.Sum(instance => instance.Hash),
            Starts = _starts,
            Stops = _stops,
            Lapses = _instances.Values.Sum(instance => instance.Lapses),
        };
    }
}
