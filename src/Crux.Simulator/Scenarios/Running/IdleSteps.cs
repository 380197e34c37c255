using System.Globalization;

namespace Crux.Simulator.Scenarios.Running;

/// <summary>Tells of a step that would do less than its file says: a run that held without its fault shows nothing.</summary>
internal sealed class IdleSteps(FlockSimulation world)
{
    // A fault may be laid for machines that are off, if one of them starts while it lasts.
    private readonly List<LaidFault> _laid = [];
    private (Step Step, TimeSpan At)? _last;

    /// <summary>What the step lacks, in words; null where it can be done to these nodes.</summary>
    public string? FindProblem(Step step, IReadOnlyList<int> nodes)
    {
        _last = (step, world.Now);
        // Before each step, for the next boot of a node hides the one before.
        _laid.RemoveAll(IsFelt);
        if (step.Kind == StepKind.Heal)
        {
            foreach (var cut in _laid.Where(it => it.Step.Kind is StepKind.Partition or StepKind.OneWay))
                cut.Until ??= world.Now;
        }
        return step.Kind switch
        {
            StepKind.Network => null,
            StepKind.Heal => world.Links.IsCut ? null : "nothing is cut: 'heal' mends a 'partition' or a 'oneWay', and other faults end by their 'for'",
            StepKind.CrossWire => world.Nodes.Any(node => node.Wire != 0) ? null : "all are on one wire already: give each flock a 'wire' of its own",
            _ => FindProblemOfNodes(step, nodes),
        };
    }

    /// <summary>At the end: the steps of which no node has felt anything, and why.</summary>
    public IEnumerable<(Step Step, string Why)> FindUnfelt()
    {
        foreach (var (step, nodes, _) in _laid.Where(it => !IsFelt(it)))
            yield return (step, $"{(nodes is [var one] ? $"{world.Nodes[one].Name} was" : "its nodes were")} off from then to its end");
        if (_last is var (last, at) && at == world.Now)
            yield return (last, "the run ended at that very moment: give it a 'runOn', or a 'wait'");
    }

    private string? FindProblemOfNodes(Step step, IReadOnlyList<int> nodes)
    {
        var fit = nodes.Where(node => Fits(step.Kind, world.Nodes[node])).ToHashSet();
        if (fit.Count == 0)
            return $"there was no node to do this to{(step.Kind != StepKind.PowerOn && !world.Nodes.Any(node => node.IsOn) && world.Now == TimeSpan.Zero ? ", for none runs yet: await something first" : "")}";
        if (step.Nodes.Kind is NodePickKind.Some or NodePickKind.First && nodes.Count < step.Nodes.Count)
            return string.Create(CultureInfo.InvariantCulture, $"this is for {step.Nodes.Count} nodes, and there were {nodes.Count}");
        if (step.Nodes.Kind == NodePickKind.Numbers && fit.Count < nodes.Count)
            return string.Create(CultureInfo.InvariantCulture, $"node{nodes.First(node => !fit.Contains(node))} {(step.Kind == StepKind.PowerOn ? "is on already" : "does not run")}");
        if (nodes.Count(node => !fit.Contains(node) && world.Nodes[node].Boots == 0) is > 0 and var late)
            return string.Create(CultureInfo.InvariantCulture, $"{late} of its nodes have yet to start, and would be spared: await something first");
        if (step.Kind is StepKind.Partition or StepKind.OneWay && nodes.Count == world.Count)
            return "these are all nodes, so there is nobody to cut them off from";
        if (step.Kind is StepKind.Partition or StepKind.OneWay or StepKind.Loss or StepKind.FlipFlop or StepKind.Starve or StepKind.Stutter or StepKind.Flood)
            Lay(step, nodes);
        return null;
    }

    private void Lay(Step step, IReadOnlyList<int> nodes)
    {
        // Of a list each one is meant; of a rack, whoever runs.
        IEnumerable<IReadOnlyList<int>> meant = step.Nodes.Kind == NodePickKind.Numbers ? nodes.Chunk(1) : [[.. nodes]];
        _laid.AddRange(meant.Where(some => !some.Any(node => world.Nodes[node].IsOn)).Select(some => new LaidFault(step, some, [.. some.Select(node => world.Nodes[node].Boots)]) { Until = world.Now + step.For }));
    }

    private bool IsFelt(LaidFault fault) =>
        fault.Nodes.Where((node, place) => world.Nodes[node].Boots > fault.Boots[place] && world.Nodes[node].BootedAt < (fault.Until ?? TimeSpan.MaxValue).Ticks).Any();

    private static bool Fits(StepKind kind, SimulatedNode node) => kind switch
    {
        StepKind.PowerOn => !node.IsOn,
        StepKind.Crash => node.IsOn,
        StepKind.Leave or StepKind.Pause => node.IsRunning,
        _ => true,
    };

    private sealed record LaidFault(Step Step, IReadOnlyList<int> Nodes, int[] Boots)
    {
        public TimeSpan? Until { get; set; }
    }
}
