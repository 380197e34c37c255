using Crux.Contracts;
using Crux.Contracts.Instances;
using Crux.Gateway;
using Crux.Launcher.Protocol;
using Crux.Linux;
using Crux.Node.Systems;
using Crux.Picket.Discovery;
using Crux.Picket.Hosting;
using Crux.Picket.Proxy;
using Crux.Plumbing;

namespace Crux.Picket.Networks;

/// <summary>Runs the <see cref="NetworkMachine"/>: it gathers the facts, and passes the plan to the launcher and the gateway.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class NetworkDriver : IDisposable
{
    private const uint Version = 1;

    /// <summary>For so long after an upgrade a node may not know all its peers, so its links don't count as proved.</summary>
    private const int FindPeersMs = 5_000;

    private static readonly TimeSpan ReportPeriod = TimeSpan.FromSeconds(1);

    /// <summary>So long a start waits for the routers. After that, its first calls may be refused.</summary>
    private static readonly TimeSpan RouteLimit = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private readonly NodeContext _node;
    private readonly PicketSystem _picket;
    private readonly GatewayDriver _gateway;
    private readonly NetworkMachine _machine;
    private readonly AddressDriver _addresses;
    private readonly NetworkTroubles _troubles;
    private readonly Wakeup _wakeup;
    private readonly CancellationTokenSource _stopped = new();
    private readonly string _path;
    private StoredLinks _stored;
    private (RouterPlan? Plan, int Losses) _sent = (null, -1);
    private long? _hasRouterSinceMs;

    public NetworkDriver(
        NodeContext node,
        BlockStore blocks,
        PicketSystem picket,
        GatewayDriver gateway,
        NetworkTroubles troubles
    )
    {
        _node = node;
        _picket = picket;
        _gateway = gateway;
        _troubles = troubles;
        _wakeup = new(node.Clock.Time);
        _addresses = new(picket, blocks, _wakeup.Set);
        _path = Path.Combine(node.FlockDirectory, "network", "links");
        _stored = CacheFile.Read(_path, StoredLinks.Parser) is { Version: Version } stored ? stored : new();
        var known = new GatewayState
        {
            Node = node.Facts.Id.ToString(),
            Group = node.Facts.Group,
            Rules = _stored.Rules,
            Peers = _stored.PeerRules,
        };
        _machine = new(node.Facts.Id, new(known), DateTime.UtcNow.Ticks) { Services = [.. _stored.Services] };
        _machine.Peers.Load(_stored.Peers, Libc.BootMs);
        Streams = new(node, _machine.Peers, Change);
    }

    public LinkStreams Streams { get; }

    public CancellationToken Stopped => _stopped.Token;

    private bool HasRouter => _picket.Last.Protocol >= ProtocolVersion.Current && _picket.HasPrivateNetworks;

    /// <summary>Gives an instance with a network of its own an address, and waits until its names work. Null for any other.</summary>
    /// <exception cref="InstanceRefusedException">There is no address for it, or the launcher can't be reached.</exception>
    public async Task<AddressLease?> LeaseAsync(InstanceSpec spec, CancellationToken cancellationToken)
    {
        if (spec is not { PrivateNetwork: true, Beside: null or { OwnNetwork: true } })
            return null;
        await _picket.Link.WhenAsync(1, cancellationToken);
        if (!HasRouter)
            return null;
        var lease = await _addresses.TakeAsync(spec, cancellationToken);
        await lease
            .Routed.Task.WaitAsync(RouteLimit, _node.Clock.Time, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return lease;
    }

    public async Task RunAsync(CancellationToken stopping)
    {
        try
        {
            // Before that, it would seem that no instance runs.
            await _picket.Board.WatchAsync(stopping).AnyAsync(stopping);
            await Loops.UntilFirstEndsAsync(
                stopping,
                StepAsync,
                token => _addresses.RunAsync(_node.Clock.Time, token),
                token => WakeAsync(_picket.Board.WatchAsync(token), token),
                token => WakeAsync(_picket.Stages.WatchAsync(token), token),
                token => WakeAsync(_node.View.WatchAsync(token), token),
                token => WakeAsync(_node.Rules.WatchAsync(token), token)
            );
        }
        finally
        {
            await _stopped.CancelAsync();
        }
    }

    public void Dispose() => _addresses.Dispose();

    private void Change(Action change)
    {
        lock (_gate)
            change();
        _wakeup.Set();
    }

    private async Task WakeAsync<T>(IAsyncEnumerable<T> changes, CancellationToken stopping)
    {
        await foreach (var _ in changes)
            _wakeup.Set();
        await Task.Delay(Timeout.InfiniteTimeSpan, stopping);
    }

    private async Task StepAsync(CancellationToken stopping)
    {
        using var watches = new ServiceWatches(_node.Reeve, _wakeup.Set);
        for (var isDue = true; ; )
        {
            var isIdle = false;
            try
            {
                if (_sent.Losses != _picket.Link.Losses || !isDue)
                    isDue |= await ReportAsync(stopping);
                isIdle = isDue && !await PlanAsync(watches, stopping);
                isDue = false;
            }
            catch (InstanceRefusedException problem)
            {
                // Picket warns of a launcher that is away.
                _troubles.Refusal = problem.InnerException is null ? problem.Message : null;
                isDue = true;
            }
            lock (_gate)
            {
                Streams.Update(_node.View.Current, stopping);
                _troubles.Update(_machine, _addresses.Blocks, _node.View.Current);
                _hasRouterSinceMs = HasRouter ? _hasRouterSinceMs ?? Libc.BootMs : null;
                _picket.HasProvedLinks = Libc.BootMs - _hasRouterSinceMs > FindPeersMs && !_troubles.HasUnprovedLinks;
                isDue |= _machine.Peers.IsDue(Libc.BootMs);
            }
            isDue |= await _wakeup.WaitAsync(isIdle ? Timeout.InfiniteTimeSpan : ReportPeriod, stopping);
        }
    }

    // Returns whether a new plan is needed.
    private async Task<bool> ReportAsync(CancellationToken stopping)
    {
        var losses = _picket.Link.Losses;
        var hasChanged = _picket.Last.Router != 0 && await AskAsync(plan: null, stopping);
        if (losses != _sent.Losses)
            _sent = (null, losses);
        return hasChanged || _sent.Plan is null;
    }

    // Returns whether a new plan is needed.
    private async Task<bool> AskAsync(RouterPlan? plan, CancellationToken stopping)
    {
        var report = (await _picket.Link.AskAsync(new Request { Router = new() { Plan = plan } }, stopping)).Router;
        foreach (var verdict in report.Seen.Select(calls => _machine.Planner?.Judge(calls)).OfType<SeenConnections>())
            _gateway.Links.Count(verdict);
        foreach (var (limit, count) in report.Drops)
            _troubles.CountDrops(limit, count);
        return _machine.Hear(report);
    }

    // Returns false if the node has no private instances and no peers.
    private async Task<bool> PlanAsync(ServiceWatches watches, CancellationToken stopping)
    {
        var leases = _addresses.Leases;
        var stages = _picket.Stages.Current.Select(it => it.Staging);
        var instances = LocalInstance.ListOf(leases.Select(lease => lease.Spec), _picket.Board.Current, stages);
        var groups = NameGroup.ListOf(instances);
        var services = await ResolveAsync(groups, watches, stopping);
        // The port after the flock's. Nodes on loopback share a machine, and a device listens on all its addresses.
        var port = _node.Facts.Address.IsLoopback ? 0 : unchecked((ushort)(_node.Facts.Address.Port + 1));
        var plan = new RouterPlan
        {
            Range = _addresses.Range.ToString(),
            Blocks = { _addresses.Blocks },
            LinkPort = (uint)port,
        };
        StoredLinks stored;
        lock (_gate)
        {
            _machine.Services = services;
            var view = _node.View.Current;
            _machine.Rules.Update(_node.Rules.Current.For(view));
            _machine.Begin(plan, instances, groups, view, Libc.BootMs);
            stored = _machine.ToStored();
        }
        var isInUse = instances.Count > 0 || stored.Peers.Count > 0;
        Store(isInUse ? stored : new());
        if (plan is { HasLinkPort: true, Blocks.Count: 0 })
            _addresses.WantBlock();
        if (
            HasRouter
            && (isInUse || _picket.Last.Router != 0)
            && !plan.Equals(_sent.Plan)
            && await AskAsync(plan, stopping)
        )
            _wakeup.Set();
        _sent.Plan = HasRouter ? plan : null;
        _troubles.Refusal = null;
        Finish(leases);
        return isInUse;
    }

    private void Finish(List<AddressLease> leases)
    {
        lock (_gate)
        {
            _machine.Finish();
            foreach (var lease in leases.Where(lease => _machine.IsKnownSince(lease.Serial ??= _machine.Serial)))
                lease.Routed.TrySetResult();
        }
        if (!_machine.Planner!.Instances.Equals(_gateway.KnownInstances))
            _gateway.KnownInstances = _machine.Planner.Instances;
    }

    // Before the router gets the plan, so that a restarted daemon never goes back behind it.
    private void Store(StoredLinks stored)
    {
        stored.Version = stored.CalculateSize() > 0 ? Version : 0;
        if (!stored.Equals(_stored))
            CacheFile.Write(_path, stored);
        _stored = stored;
    }

    private async Task<UsedService[]> ResolveAsync(
        List<NameGroup> groups,
        ServiceWatches watches,
        CancellationToken stopping
    )
    {
        var known = _machine.Services.ToDictionary(service => (service.Horde, service.Service));
        var used = groups
            .SelectMany(group => group.Names, (group, name) => (group.Horde, name.Service))
            .Distinct()
            .Select(key => known.GetValueOrDefault(key) ?? new() { Horde = key.Horde, Service = key.Service })
            .Select(service => (Service: service, Query: _gateway.States.QueryOf(service.Horde, service.Service)))
            .ToList();
        watches.Follow([.. used.SelectMany(it => it.Query.Candidates).Select(selector => selector.ToString())]);
        return await Task.WhenAll(
            used.Select(async it =>
            {
                try
                {
                    return UsedServices.Resolve(
                        it.Service,
                        await it.Query.FindAsync(_node.Reeve, stopping),
                        _node.View.Current
                    );
                }
                catch (InvalidOperationException)
                {
                    // Reeve follows too many selectors.
                    _troubles.CountDrops(NetworkTroubles.SelectorLimit, 1);
                    return it.Service;
                }
            })
        );
    }
}
