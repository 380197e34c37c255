using System.Net.Sockets;
using Crux.Launcher.Networks;
using Crux.Launcher.Protocol;
using Crux.Plumbing;
using Microsoft.Win32.SafeHandles;

namespace Crux.Launcher.Routing;

/// <summary>Keeps a router while a private network or the daemon's plan needs one.</summary>
/// <remarks>Thread-safe.</remarks>
/// <param name="group">The interface group of the launcher's links on the machine.</param>
/// <param name="networks">Lists the networks that have their link in the router, always in the same order.</param>
internal sealed class RouterDriver(string folder, int group, Func<List<PrivateNetwork>> networks)
{
    private readonly Lock _gate = new();
    private volatile Router? _router;
    private readonly string _planPath = Path.Combine(folder, "plan1");
    private RouterPlan _plan = new();
    private volatile FlowRules _flows = new(new());
    private FlowRules? _swept;

    /// <summary>As in <see cref="Snapshot.Router"/>.</summary>
    public ulong Inode => _router?.Inode ?? 0;

    public FlowRules Flows => _flows;

    private Router Needed => _router ??= Router.Create(folder, group);

    private Router Present => _router ?? throw new IOException("The node has no router now.");

    /// <summary>Takes over the router of an earlier launcher. If that is gone, the adopted networks get links to a new one.</summary>
    /// <param name="prepare">Called before a link to the machine is made.</param>
    public void Load(Action prepare)
    {
        lock (_gate)
        {
            _router = Router.Adopt(folder, group);
            // Names must go on working while the daemon is away. After a reboot nothing is left that the plan speaks of.
            var isInUse = _router is not null || networks().Count > 0;
            if (isInUse && CacheFile.Read(_planPath, StoredPlan.Parser) is { Version: Wire.Version, Plan: { } plan })
            {
                _plan = plan;
                _flows = new(plan);
            }
            _swept = _flows;
            _router?.KeepOnly(networks().Select(network => Ipv4.Of(network.Address)));
            if (_router is not null)
                return;
        }
        foreach (var network in networks())
        {
            prepare();
            network.Disconnect();
            TryAttach(Ipv4.Of(network.Address), network.Handle);
            network.Reconnect();
        }
    }

    /// <inheritdoc cref="Router.TryAttach"/>
    public bool TryAttach(uint address, SafeFileHandle network)
    {
        lock (_gate)
            return Needed.TryAttach(address, network);
    }

    /// <summary>Returns once the plan is in force for new connections.</summary>
    /// <exception cref="IOException">The machine refuses.</exception>
    public RouterReport Answer(RouterCall call)
    {
        lock (_gate)
        {
            if (call.Plan is { } plan)
                Take(plan);
            return _router?.TakeReport() ?? new();
        }
    }

    /// <summary>Call it when the networks have changed, before a new one has a process.</summary>
    /// <exception cref="IOException">The machine refuses.</exception>
    public void ApplyRules()
    {
        lock (_gate)
            _router?.Apply(_plan, OutsideAccess.Of(networks()));
    }

    /// <summary>Does what is due.</summary>
    /// <exception cref="IOException">The machine refuses.</exception>
    public void Maintain()
    {
        lock (_gate)
        {
            _router?.Hold();
            ApplyRules();
            _router?.KeepLinks(_plan);
            _router?.EnlargeBuffers();
        }
        Sweep();
    }

    /// <summary>Call it while no network exists or is being made. The router stays if the plan has work for it.</summary>
    /// <param name="isFinal">Whether the launcher is about to exit.</param>
    public void Leave(bool isFinal)
    {
        lock (_gate)
        {
            if (isFinal)
                _plan = new();
            if (HasWork(_plan))
            {
                _router?.RemoveUplink();
                return;
            }
            if (_router is null)
                return;
            _router.Dispose();
            _router = null;
            CacheFile.Remove(_planPath);
        }
    }

    /// <exception cref="IOException">There is no router.</exception>
    public void LendGatewayListener(Action<IReadOnlyList<SafeSocketHandle>> send)
    {
        lock (_gate)
            send([Present.OpenGatewayListener()]);
    }

    /// <inheritdoc cref="Router.Open"/>
    /// <exception cref="IOException">There is no router.</exception>
    public SafeFileHandle Open()
    {
        lock (_gate)
            return Present.Open();
    }

    private static bool HasWork(RouterPlan plan) => plan is { HasLinkPort: true } or { Callers.Count: > 0 };

    private void Take(RouterPlan plan)
    {
        var flows = new FlowRules(plan);
        var router = HasWork(plan) ? Needed : _router;
        // The links come first, so that no name leads to an instance without a route.
        router?.KeepLinks(plan);
        router?.Apply(plan, OutsideAccess.Of(networks()));
        _plan = plan;
        _flows = flows;
        CacheFile.Write(_planPath, new StoredPlan { Version = Wire.Version, Plan = plan });
    }

    // Outside the lock, because a listing of all flows can take long.
    private void Sweep()
    {
        var flows = _flows;
        if (ReferenceEquals(flows, _swept))
            return;
        using var kernel = TryOpenNetfilter();
        if (kernel is not null)
            FlowSweep.Run(kernel, flows, networks(), () => IsInForce(flows));
        _swept = flows;
    }

    // With the lock, because a new plan's rules are in force a moment before it is recorded.
    private bool IsInForce(FlowRules flows)
    {
        lock (_gate)
            return ReferenceEquals(flows, _flows);
    }

    private Linux.Netlink? TryOpenNetfilter()
    {
        lock (_gate)
            return _router?.OpenNetfilter();
    }
}
