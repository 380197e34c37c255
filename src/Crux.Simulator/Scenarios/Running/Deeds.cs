using System.Globalization;
using Crux.Machines;
using Crux.Machines.Flock;

namespace Crux.Simulator.Scenarios.Running;

/// <summary>Does to the world what steps say, and undoes what was meant for a while.</summary>
internal sealed class Deeds(FlockSimulation world, NodePicker picker, SeededRandom random, Chronicle chronicle, Operator boss, ScenarioFile scenario)
{
    private const int MostNamed = 5;

    /// <summary>How often one that retires is asked whether it may leave; a daemon asks after every datagram.</summary>
    private static readonly TimeSpan RetirementGrain = TimeSpan.FromMilliseconds(1);

    private readonly PriorityQueue<Action, (TimeSpan At, int Order)> _ends = new();

    /// <summary>The last steps that gave each node a loss, a hunger and a stutter: the end of an earlier one does not end them.</summary>
    private readonly Dictionary<int, Step> _losses = [], _hungers = [], _stutters = [];
    private readonly IdleSteps _idle = new(world);
    private readonly List<(Step Step, string Why)> _refused = [];
    private int _order;

    /// <summary>At the end: what could not be done or came to nothing, and so fails the run.</summary>
    public IEnumerable<string> Refused => _refused.Concat(_idle.FindUnfelt()).Select(it => string.Create(CultureInfo.InvariantCulture, $"line {it.Step.Line}: {it.Why}"));

    /// <summary>Processes that were told to end, and still run.</summary>
    public int Retiring { get; private set; }

    /// <summary>When the next deed that lasts ends.</summary>
    public TimeSpan EndsAt => _ends.TryPeek(out _, out var first) ? first.At : TimeSpan.MaxValue;

    /// <summary>When the last fault is over that was meant for a while.</summary>
    public TimeSpan LastUntil { get; private set; }

    public void EndDue()
    {
        while (EndsAt <= world.Now)
            _ends.Dequeue()();
    }

    public void Do(Step step)
    {
        var isForAll = step.Kind is StepKind.Heal or StepKind.Network or StepKind.CrossWire;
        var nodes = isForAll ? [] : picker.Pick(step);
        chronicle.Tell(Describe(step, nodes));
        if (_idle.FindProblem(step, nodes) is { } problem)
            Refuse(step, problem);
        if (world.Now + step.For is { } until && until > LastUntil)
            LastUntil = until;
        switch (step.Kind)
        {
            case StepKind.Network:
                world.Network = step.KeepsLoss ? step.Network! with { Loss = scenario.Network.Loss } : step.Network!;
                break;
            case StepKind.Heal:
                world.Heal();
                break;
            case StepKind.CrossWire:
                world.PutOnWire(Enumerable.Range(0, world.Count), 0);
                break;
            case StepKind.Partition or StepKind.OneWay:
                Cut(step, nodes);
                break;
            default:
                foreach (var node in nodes)
                    Do(step, node);
                break;
        }
    }

    private void Do(Step step, int node)
    {
        switch (step.Kind)
        {
            case StepKind.PowerOn:
                world.PowerOn(node, random.Next(step.Over));
                break;
            case StepKind.Crash when world.Nodes[node].IsOn:
                world.Crash(node);
                break;
            case StepKind.Leave when world.IsRunning(node):
                Retire(node);
                break;
            case StepKind.StepDown:
                if (!world.IsRunning(node) || !world.StepDown(node))
                    Refuse(step, $"node{node} did not step down: only an elected leader does, whose voters are settled and another of them here, and once in twenty minutes");
                break;
            case StepKind.Pause when world.IsRunning(node):
                world.Pause(node, step.For!.Value);
                break;
            case StepKind.Stutter:
                Stutter(step, node);
                break;
            case StepKind.Loss:
                _losses[node] = step;
                world.SetFlipFlop(node, false);
                world.SetLoss(node, step.Inbound, step.Outbound);
                EndAfter(step.For, _losses, node, () => world.SetLoss(node, 0, 0));
                break;
            case StepKind.FlipFlop:
                _losses[node] = step;
                FlipFlop(node, step.Period, step.For is { } span ? world.Now + span : TimeSpan.MaxValue, deaf: true);
                break;
            case StepKind.ClockRate:
                world.SetClockRate(node, random.Next((2 * step.Ppm) + 1) - step.Ppm);
                break;
            case StepKind.Starve:
                _hungers[node] = step;
                world.Starve(node, step.Processing);
                EndAfter(step.For, _hungers, node, () => world.Starve(node, TimeSpan.Zero));
                break;
            case StepKind.Flood:
                world.StartFlood(node, step.PerSecond, step.For!.Value, step.Bytes, step.Forged);
                break;
            case StepKind.RotateKeys or StepKind.Refound:
                if (boss.Give(step.Kind, node) is { } problem)
                    Refuse(step, $"node{node} took no order: {problem}");
                break;
            default:
                Replace(step, node);
                break;
        }
    }

    private void Retire(int node)
    {
        world.Retire(node);
        Retiring++;
        LeaveOnceSpared(node, world.Now + FlockMachine.LongestRetirement);
    }

    private void LeaveOnceSpared(int node, TimeSpan latest)
    {
        if (world.Now < latest && !world.MayLeave(node))
        {
            EndAfter(RetirementGrain, () => LeaveOnceSpared(node, latest));
            return;
        }
        world.Leave(node);
        Retiring--;
    }

    // Machines that come up where, or as, others are or were.
    private void Replace(Step step, int node)
    {
        switch (step.Kind)
        {
            case StepKind.ReuseAddress:
                world.Crash(node);
                world.PowerOn(AddLike(node, world.AddressOf(node), world.Count), random.Next(step.Over));
                break;
            case StepKind.Move:
                world.Crash(node);
                world.Move(node, world.FreeAddress());
                world.PowerOn(node, random.Next(step.Over));
                break;
            case StepKind.Clone:
                world.PowerOn(AddLike(node, world.FreeAddress(), node), TimeSpan.Zero);
                break;
            case StepKind.DuplicateAddress:
                world.PowerOn(AddLike(node, world.AddressOf(node), world.Count), TimeSpan.Zero);
                break;
        }
    }

    // Another machine where this one stands: on the same wire and side of any cut, and of the same flock, which credentials alone don't tell.
    private int AddLike(int node, NetAddress address, int keyOf)
    {
        var like = world.Nodes[node];
        var added = world.Nodes[world.AddNode(address, like.Credentials, keyOf)];
        (added.Wire, added.Flock) = (like.Wire, like.Flock);
        world.Links.PutBeside(added.Index, node);
        // Machines tell of their rack, so it is part of a history: where there is but one, newcomers have always come without.
        if (scenario.Racks.Count > 1)
            added.Rack = like.Rack;
        return added.Index;
    }

    private void Cut(Step step, IReadOnlyList<int> nodes)
    {
        var others = picker.PickBeyond(step, nodes);
        if (step.From is not null && others.Length < (step.From.Kind == NodePickKind.Some ? step.From.Count : 1))
            Refuse(step, string.Create(CultureInfo.InvariantCulture, $"beside those that are cut off, 'from' comes to {others.Length} of the nodes"));
        world.Cut(nodes, others);
        if (step.Kind == StepKind.Partition)
            world.Cut(others, nodes);
    }

    private void FlipFlop(int node, TimeSpan period, TimeSpan until, bool deaf)
    {
        var isOver = world.Now >= until;
        world.SetFlipFlop(node, !isOver);
        world.SetLoss(node, deaf && !isOver ? 1 : 0, 0);
        if (!isOver)
            EndAfter(until - world.Now < period ? until - world.Now : period, _losses, node, () => FlipFlop(node, period, until, !deaf));
    }

    private void Stutter(Step step, int node)
    {
        _stutters[node] = step;
        var lastAt = world.Now + step.For - step.Stall ?? TimeSpan.MaxValue;
        var first = step.Together ? TimeSpan.Zero : random.Next(lastAt - world.Now < step.Period ? lastAt - world.Now : step.Period);
        // What is queued for this very moment is not done before time goes on.
        if (first == TimeSpan.Zero)
            Stall(step, node, lastAt);
        else
            EndAfter(first, _stutters, node, () => Stall(step, node, lastAt));
    }

    private void Stall(Step step, int node, TimeSpan lastAt)
    {
        world.Stall(node, step.Stall);
        var next = step.Together ? step.Period : step.Stall + random.Next(2 * (step.Period - step.Stall));
        if (world.Now + next <= lastAt)
            EndAfter(next, _stutters, node, () => Stall(step, node, lastAt));
    }

    private void EndAfter(TimeSpan? span, Dictionary<int, Step> latest, int node, Action end)
    {
        var step = latest[node];
        EndAfter(span, () =>
        {
            if (ReferenceEquals(latest[node], step))
                end();
        });
    }

    private void EndAfter(TimeSpan? span, Action end)
    {
        if (span is { } it)
            _ends.Enqueue(end, (world.Now + it, _order++));
    }

    private void Refuse(Step step, string why) => _refused.Add((step, why));

    private static string Describe(Step step, IReadOnlyList<int> nodes)
    {
        var words = StepReader.Words.First(it => it.Kind == step.Kind).Word;
        var whom = nodes.Count switch
        {
            0 => "",
            <= MostNamed => " " + string.Join(", ", nodes.Select(node => $"node{node}")),
            _ => string.Create(CultureInfo.InvariantCulture, $" {nodes.Count} nodes"),
        };
        return words + whom;
    }
}
