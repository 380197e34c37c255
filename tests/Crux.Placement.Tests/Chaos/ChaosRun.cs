using System.Globalization;
using System.Text;
using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling;
using Crux.Scheduling.Proctor;

namespace Crux.Placement.Tests.Chaos;

/// <summary>One seed: episodes of random faults and commands, each followed by the end of all faults and a check of what runs.</summary>
internal sealed class ChaosRun
{
    private const int Episodes = 3,
        EventsPerEpisode = 8;

    private static readonly TimeSpan SettleLimit = TimeSpan.FromMinutes(6),
        Look = TimeSpan.FromSeconds(2);

    private readonly Random _random;
    private readonly ChaosWorld _world;
    private readonly HarmOracle _oracle;
    private readonly ChaosOperator _operator;
    private readonly StringBuilder _trace = new();

    public ChaosRun(int seed)
    {
        _random = new Random(seed);
        _world = new ChaosWorld(_random, nodes: _random.Next(4, 7));
        _oracle = new HarmOracle(_world);
        _operator = new ChaosOperator(_world, _oracle, _random, Log);
        foreach (var node in _world.Nodes)
        {
            node.Attributes["ready"] = "";
            node.Starting += spec => Log($"    {node.Name} starts {spec.Id} {spec.Command[0].Parts[0].Literal}");
            node.Stopping += status => Log($"    {node.Name} stops {status.Id}");
        }
    }

    /// <summary>Every fault, command, start and stop, with its time.</summary>
    public string Trace => _trace.ToString();

    /// <summary>How many serving instances the oracle has seen stop.</summary>
    public int Stops => _oracle.Stops;

    private PlacementState State =>
        _world.Leader is { } leader ? StateView.Of(leader.Snapshot, new()) : new() { Unavailable = "election" };

    public void Play()
    {
        // Until all nodes are known, the first plan would put two volumes on a node or leave one out.
        _world.Run(TimeSpan.FromSeconds(15));
        _operator.Begin();
        Settle();
        _operator.BackUp();
        for (var episode = 0; episode < Episodes; episode++)
        {
            for (var count = 0; count < EventsPerEpisode; count++)
            {
                (_random.Next(2) == 0 ? _operator.Command : (Action)Fault)();
                Run(_world.Seconds(_random.Next(3) == 0 ? 1 : 25));
            }
            Settle();
        }
    }

    private void Log(string text) =>
        _trace.Append(CultureInfo.InvariantCulture, $"{ChaosWorld.UnixMsOf(_world.Now) / 1e3 - 3600:0.00} {text}\n");

    private void Run(TimeSpan length)
    {
        for (var end = _world.Now + length; _world.Now < end; )
        {
            _world.Run(TimeSpan.FromMilliseconds(250));
            if (
                _world.Leader is { } leader
                && leader.Store == _world.Store
                && leader.Machine.Intent.Jobs.GetValueOrDefault("job1") is { Succeeded: true }
            )
                _oracle.HasJobSucceeded = true;
        }
    }

    private void Fault()
    {
        var node = _world.Nodes[_random.Next(_world.Nodes.Count)];
        (string Name, Action Cause)[] faults =
        [
            ($"cut {node.Name}", () => Suffer(() => node.IsConnected = false, () => node.IsConnected = true)),
            ($"power off {node.Name}", () => Suffer(node.PowerOff, node.PowerOn)),
            ("partition", Partition),
            ("power cut", CutPower),
            ("elect", () => _world.Elect(_world.Seconds(4))),
            ("bad network", () => Suffer(() => _world.IsNetworkBad = true, () => _world.IsNetworkBad = false)),
            ("slow steps", () => Suffer(() => _world.AreStepsSlow = true, () => _world.AreStepsSlow = false)),
            ($"flicker {node.Name}", () => Flicker([node])),
            ("flicker all", () => Flicker(_world.Nodes)),
            ($"less memory {node.Name}", () =>
                Suffer(() => node.MemoryBytes = 1 << 20, () => node.MemoryBytes = 1 << 30)
            ),
            ("full store", () => Suffer(_world.Store.Fill, _world.Store.Free)),
            ("replace the store", _operator.Restore),
        ];
        var (name, cause) = faults[_random.Next(faults.Length)];
        Log(name);
        cause();
    }

    private void Suffer(Action begin, Action end)
    {
        begin();
        var length = _world.Seconds(70);
        Log($"  for {length.TotalSeconds:0} s");
        _world.After(length, end);
    }

    private void Flicker(List<SimulatedNode> nodes)
    {
        _operator.HaveAttributesFlickered = true;
        Suffer(
            () => nodes.ForEach(node => node.Attributes.Remove("ready")),
            () => nodes.ForEach(node => node.Attributes["ready"] = "")
        );
    }

    private void Partition()
    {
        var minority = _world.Nodes.Skip(_random.Next(2)).Take(_world.Nodes.Count / 2).ToList();
        Suffer(
            () => minority.ForEach(node => node.IsConnected = false),
            () => minority.ForEach(node => node.IsConnected = true)
        );
        if (_random.Next(2) == 0)
            _world.Elect(_world.Seconds(4));
    }

    private void CutPower()
    {
        _world.Elect(TimeSpan.FromSeconds(10));
        foreach (var node in _world.Nodes)
        {
            node.PowerOff();
            _world.After(_world.Seconds(_random.Next(3) == 0 ? 70 : 8), node.PowerOn);
        }
    }

    private void Settle()
    {
        // Every fault ends within this time.
        Run(TimeSpan.FromSeconds(_world.IsCalm ? 0 : 70));
        Log("settle");
        var limit = _world.Now + SettleLimit;
        for (var calm = 0; calm < 3; Run(Look))
        {
            var difference = _operator.TryCleanUp() ? FindDifference() : "the operator is not done";
            calm = difference is null ? calm + 1 : 0;
            Assert.True(
                _world.Now < limit || difference is null,
                _world.Now < limit ? "" : $"After the faults, {difference}. {State}"
            );
        }
        _oracle.ForgetRequests();
        _operator.Rest();
    }

    // Null if what runs is what was asked.
    private string? FindDifference()
    {
        var wishes = _operator.Wishes;
        foreach (var service in Wishes.Services)
        {
            var running = _world
                .Nodes.SelectMany(node => node.Programs.Where(it => ServiceNames.ApiOf(it.Status.Instance) == service))
                .ToList();
            if (
                running.Count != wishes.CountOf(service)
                || running.Exists(it => it.Status.Phase != InstancePhase.Serving)
            )
                return $"{running.Count} of {service} run, and {wishes.CountOf(service)} should serve";
            if (running.Exists(it => it.Program != wishes.ProgramOf(service)))
                return $"{service} does not run {wishes.ProgramOf(service)}";
        }
        if (wishes.HasJob && !_oracle.HasJobSucceeded)
            return "the job has not succeeded";
        var state = State;
        var isBusy =
            state.Services.Any(service =>
                service.Rollout?.Summary.Phase is RolloutPhase.Rolling or RolloutPhase.Reverting
            )
            || state.Instances.Any(instance => instance.Outdated)
            || state.Services.Any(service => service.Ready < service.Wanted);
        var hasOrders = _world.Leader?.Machine.Intent.StopOrders.IsEmpty != true;
        return isBusy || hasOrders || state is not { Unavailable: "", Holding: "", Hold: null, Rebalancing: false }
            ? "the scheduler is not at rest"
            : null;
    }
}
