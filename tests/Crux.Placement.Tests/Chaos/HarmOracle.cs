using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Placement.Tests.Simulation;

namespace Crux.Placement.Tests.Chaos;

/// <summary>Watches the processes on the nodes, and knows nothing of proctor but what the operator has asked for.</summary>
internal sealed class HarmOracle
{
    /// <summary>A replacement that served may be lost again before the stop arrives, but not longer ago than this.</summary>
    private static readonly TimeSpan Memory = TimeSpan.FromSeconds(75);

    /// <summary>The longest time from a report to the share that follows from it.</summary>
    private static readonly TimeSpan NewsDelay = TimeSpan.FromSeconds(40);

    private readonly ChaosWorld _world;
    private readonly List<Func<string, int, SimulatedNode, bool>> _requests = [];
    private readonly Dictionary<(string Service, int Index), Dictionary<(NodeId, string), Instant>> _served = [];
    private readonly Dictionary<(NodeId, int Pid), Instant> _servesSince = [];
    private readonly HashSet<string> _replaced = [];

    public HarmOracle(ChaosWorld world)
    {
        _world = world;
        world.Check = Check;
        foreach (var node in world.Nodes)
        {
            node.Stopping += status => CheckStop(node, status);
            node.Starting += spec =>
                Assert.False(spec.Job && HasJobSucceeded, $"The job ran again on {node.Name}: {spec.Id}.");
        }
    }

    /// <summary>Whether group info has recorded the success, and no restore has been meant to forget it.</summary>
    public bool HasJobSucceeded { get; set; }

    /// <summary>How many serving instances have stopped.</summary>
    public int Stops { get; private set; }

    /// <summary>Records which instances a command asks to stop, until <see cref="ForgetRequests"/>.</summary>
    public void Request(Func<string, int, SimulatedNode, bool> covers) => _requests.Add(covers);

    public void Request(string service) => Request((name, _, _) => name == service);

    /// <summary>Proctor replaces an instance at once if it is not known to serve, and that news takes time.</summary>
    public void RequestReplacement(string service) => _replaced.Add(service);

    public void ForgetRequests()
    {
        _requests.Clear();
        _replaced.Clear();
    }

    private static string ServiceOf(InstanceStatus status) => ServiceNames.ApiOf(status.Instance);

    private void Check()
    {
        var holders = _world
            .Nodes.SelectMany(node => node.LeaseHolders(_world.Now).Select(status => $"{status.Id} on {node.Name}"))
            .ToList();
        Assert.True(holders.Count <= 1, $"Two hold the lease: {string.Join(", ", holders)}.");

        var running = _world
            .Nodes.SelectMany(node =>
                node.Running.Select(status => (Node: node, Status: status, Service: ServiceOf(status)))
            )
            .ToList();
        var users = running.Where(it => it.Service is "db1" or "kv1").CountBy(it => (it.Service, it.Status.Index));
        Assert.All(users, user => Assert.True(user.Value == 1, $"Two processes use the volume of {user.Key}."));
        var copies = _world.Nodes.SelectMany(node => node.Volumes).CountBy(id => id);
        Assert.All(copies, copy => Assert.True(copy.Value == 1, $"Two nodes have the volume {copy.Key}."));

        foreach (var (node, status, service) in running.Where(it => it.Status.Phase == InstancePhase.Serving))
        {
            _servesSince.TryAdd((node.Id, status.Pid), _world.Now);
            _served.TryAdd((service, status.Index), []);
            _served[(service, status.Index)][(node.Id, status.Id)] = _world.Now;
        }
    }

    private void CheckStop(SimulatedNode node, InstanceStatus status)
    {
        if (status.Phase != InstancePhase.Serving)
            return;
        Stops++;
        var service = ServiceOf(status);
        var others = _served.GetValueOrDefault((service, status.Index), []).Where(it => it.Key != (node.Id, status.Id));
        // Two instances of these never serve together, so one that served earlier is no replacement.
        var since = service is "db1" or "kv1" or "ledger1" ? _world.Now : _world.Now - Memory;
        var isReplaced = others.Any(it => it.Value >= since);
        var isYoung = _world.Now - _servesSince.GetValueOrDefault((node.Id, status.Pid), _world.Now) < NewsDelay;
        var isRequested =
            _requests.Exists(covers => covers(service, status.Index, node)) || (isYoung && _replaced.Contains(service));
        Assert.True(isReplaced || isRequested, $"{status.Id} on {node.Name} was stopped, and nobody asked for that.");
    }
}
