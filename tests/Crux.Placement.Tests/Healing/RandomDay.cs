using System.Text;
using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Placement.Tests.Simulation;

namespace Crux.Placement.Tests.Healing;

/// <summary>Seeded faults on a simulated flock, one every 5 to 60 seconds, with no operator. Some never end.</summary>
internal sealed class RandomDay
{
    private const string List = """
        run agent1 on all { exec "/agent" }
        run web1 x4 after agent1 { restart unhealthy for 30s }
        run api1 x3 apart node {
          exec "/api"
          restart unhealthy for 10s
        }
        run solo1 {
          exec "/solo"
          restart unhealthy for 30s
        }
        run ledger1 {
          exec "/ledger"
          restart unhealthy for 30s
          exclusive
        }
        run db1 {
          exec "/db"
          restart unhealthy for 30s
          volume data
        }
        """;

    private const int Nodes = 8,
        MaxBadNodes = 2;

    /// <summary>Longer than the pause before a sixth move.</summary>
    private static readonly TimeSpan QuietEnd = TimeSpan.FromMinutes(20);

    private static readonly Dictionary<string, int> Wanted = new()
    {
        ["web1"] = 4,
        ["api1"] = 3,
        ["solo1"] = 1,
        ["ledger1"] = 1,
        ["db1"] = 1,
    };

    /// <summary>Those without a volume.</summary>
    private static readonly string[] Movable = ["web1", "api1", "solo1", "ledger1"];

    private readonly SimulatedFlock _flock = new(Nodes);
    private readonly Random _random;
    private readonly StringBuilder _trace = new();
    private readonly List<(Instant At, Action End)> _endings = [];
    private HashSet<string> _reportedServing = [];
    private int _version = 1;

    public RandomDay(int seed)
    {
        _random = new Random(seed);
        _flock.Nodes.ForEach(node => node.Stopping += status => NoteStop(node, status));
        _flock.Invariant = () =>
            _reportedServing = [
                .. _flock
                    .Nodes.SelectMany(node => node.Running)
                    .Where(it => it.Phase == InstancePhase.Serving)
                    .Select(it => it.Id),
            ];
    }

    /// <summary>The serving instances that were stopped while no other instance of their index served.</summary>
    public List<string> HealthyStopped { get; } = [];

    /// <summary>The services that have fewer serving instances than they should. All of them can run.</summary>
    public List<string> Short =>
        [.. Wanted.Append(new("agent1", Nodes)).Where(it => _flock.Serving(it.Key) < it.Value).Select(it => it.Key)];

    public string Trace => $"{_trace}{_flock.State}";

    public void Play(int faults)
    {
        _flock.Apply(List);
        _flock.Run(30);
        for (var fault = 0; fault < faults; fault++)
        {
            var what = Strike();
            _trace.AppendLine($"{_flock.Now} {what}");
            Run(TimeSpan.FromSeconds(_random.Next(5, 60)));
        }
        Run(QuietEnd);
    }

    private void Run(TimeSpan time)
    {
        for (var end = _flock.Now + time; _flock.Now < end; _flock.Run(1))
        {
            foreach (var ending in _endings.FindAll(it => it.At <= _flock.Now))
            {
                _endings.Remove(ending);
                ending.End();
            }
        }
    }

    private string Strike()
    {
        var node = _flock.Nodes[_random.Next(Nodes)];
        var service = Movable[_random.Next(Movable.Length)];
        return _random.Next(16) switch
        {
            < 4 => BreakOnItsNode(service),
            < 8 => Freeze(node),
            8 => TakeDependencyAway(service, it => it.FailsChecks),
            9 => TakeDependencyAway("db1", it => it.Crashes),
            < 12 => FillDisk(node),
            12 => CutPower(node),
            13 => ReplaceLeader(),
            _ => PublishLateCrash(),
        };
    }

    // It stays broken there until the service has broken on two further nodes.
    private string BreakOnItsNode(string service)
    {
        if (_flock.Running(service) is not [_, ..] running)
            return $"{service} does not run";
        var node = running[_random.Next(running.Count)].Node;
        var broken = _flock.Nodes.FindAll(it => it.Crashes.Contains(service));
        if (broken.Count >= MaxBadNodes)
            broken[_random.Next(broken.Count)].Crashes.Remove(service);
        node.Crashes.Add(service);
        return $"{service} crashes on {node.Name}";
    }

    private string Freeze(SimulatedNode node)
    {
        if (
            node.Running.Where(it => Wanted.ContainsKey(ServiceNames.ApiOf(it.Instance))).ToList()
            is not [_, ..] running
        )
            return $"nothing runs on {node.Name}";
        var status = running[_random.Next(running.Count)];
        node.Frozen.Add(status.Pid);
        return $"{status.Id} freezes on {node.Name}";
    }

    private string TakeDependencyAway(string service, Func<SimulatedNode, HashSet<string>> symptomsOf)
    {
        _flock.Nodes.ForEach(node => symptomsOf(node).Add(service));
        EndLater(() => _flock.Nodes.ForEach(node => symptomsOf(node).Remove(service)));
        return $"{service} fails on all nodes";
    }

    private string FillDisk(SimulatedNode node)
    {
        node.FreeDiskPercent = _random.Next(2) * 5;
        EndLater(() => node.FreeDiskPercent = 80);
        return $"the disk of {node.Name} has {node.FreeDiskPercent}% free";
    }

    private string CutPower(SimulatedNode node)
    {
        if (node.IsPowered)
        {
            node.PowerOff();
            EndLater(node.PowerOn);
        }
        return $"{node.Name} loses power";
    }

    private string ReplaceLeader()
    {
        _flock.ReplaceProctor();
        return "the leader changes";
    }

    private string PublishLateCrash()
    {
        _flock.Update(++_version, "late");
        return $"web1_{_version} crashes 8 s after each start";
    }

    private void EndLater(Action end)
    {
        _endings.Add((_flock.Now + TimeSpan.FromSeconds(_random.Next(10, 180)), end));
        _trace.AppendLine($"{_flock.Now} until {_endings[^1].At}:");
    }

    private void NoteStop(SimulatedNode node, InstanceStatus status)
    {
        var service = ServiceNames.ApiOf(status.Instance);
        // A broken build serves between its crashes, and a revert is right to stop it.
        var isBrokenBuild = service == "web1" && status.Instance != "web1_1";
        var isReplaced = _flock
            .Running(service)
            .Exists(it =>
                it.Status != status && it.Status is { Phase: InstancePhase.Serving } && it.Status.Index == status.Index
            );
        // An instance may recover in the very step in which the order to restart it arrives. No report could have told proctor.
        var isHealthy = status.Phase == InstancePhase.Serving && _reportedServing.Contains(status.Id);
        if (isHealthy && !isBrokenBuild && !isReplaced)
            HealthyStopped.Add($"{_flock.Now} {status.Id} on {node.Name}");
    }
}
