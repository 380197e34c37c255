using Crux.Machines;

namespace Crux.Simulator.Scenarios.Running;

/// <summary>Finds the nodes that a step means.</summary>
internal sealed class NodePicker(FlockSimulation world, SeededRandom random)
{
    private IReadOnlyList<int> _last = [];

    public IReadOnlyList<int> Pick(Step step)
    {
        var picked = Find(step.Nodes, step.Kind == StepKind.PowerOn ? node => !node.IsOn : node => node.IsRunning);
        if (picked.Count > 0)
            _last = picked;
        return picked;
    }

    /// <summary>Those from whom a cut parts <paramref name="inside"/>.</summary>
    public int[] PickBeyond(Step step, IReadOnlyList<int> inside)
    {
        var near = inside.ToHashSet();
        return [.. Find(step.From ?? NodePick.All, node => node.IsRunning && !near.Contains(node.Index)).Except(near)];
    }

    private IReadOnlyList<int> Find(NodePick pick, Func<SimulatedNode, bool> fits) => pick.Kind switch
    {
        NodePickKind.Some => ByChance((int)pick.Count, fits),
        NodePickKind.Percent => ByChance((int)Math.Round(pick.Count / 100 * world.Nodes.Count(fits)), fits),
        NodePickKind.Leader => Leader() is var leader and >= 0 ? [leader] : [],
        NodePickKind.Voters => Voters(),
        NodePickKind.Down => Where(node => !node.IsOn),
        NodePickKind.Same => _last,
        NodePickKind.First => Where(node => node.Index < (int)pick.Count),
        NodePickKind.Rack => Where(node => node.Rack == pick.Name),
        NodePickKind.Flock => Where(node => node.Credentials.Name == pick.Name),
        NodePickKind.Numbers => Numbers(pick.Numbers!),
        _ => Where(_ => true),
    };

    private List<int> Voters()
    {
        var ids = world.Nodes.FirstOrDefault(node => node.IsRunning && !node.IsOutcast)?.Machine!.Election.Voters.Select(voter => voter.Id).ToHashSet() ?? [];
        return Where(node => ids.Contains(node.Id));
    }

    private List<int> Numbers(IReadOnlyList<int> numbers) => numbers.All(number => number < world.Count)
        ? [.. numbers.Distinct()]
        : throw new ScenarioException($"There are nodes 0 to {world.Count - 1}, and a step names node {numbers.Max()}.");

    private List<int> Where(Func<SimulatedNode, bool> holds) => [.. world.Nodes.Where(holds).Select(node => node.Index)];

    private List<int> ByChance(int count, Func<SimulatedNode, bool> fits)
    {
        var leader = Leader();
        // Some follow a dead leader for a while, and it may be started like any other.
        var candidates = Where(node => fits(node) && (node.Index != leader || !node.IsOn));
        count = Math.Min(count, candidates.Count);
        for (var i = 0; i < count; i++)
        {
            var other = i + random.Next(candidates.Count - i);
            (candidates[i], candidates[other]) = (candidates[other], candidates[i]);
        }
        return candidates[..count];
    }

    // Whom most follow: any one node may be on an island.
    private int Leader() => world.Nodes.Where(node => node.IsRunning && !node.IsOutcast).GroupBy(node => world.Digests[node.Index].Leader)
        .MaxBy(followers => followers.Count())?.Key is { } id ? world.IndexOf(id) : -1;
}
