using Crux.Khan.Planning;
using Crux.Machines.Registry;
using Crux.Scheduling.Services;

namespace Crux.Scheduling.Rollouts;

/// <summary>How far each instance of a rollout has come, by what the nodes have reported. An instance on a node that is away is on no rung.</summary>
internal sealed class Ladder
{
    private readonly ServiceFacts _facts;
    private readonly Acknowledgements _reeves;

    public Ladder(ServiceFacts facts, Acknowledgements reeves)
    {
        (_facts, _reeves) = (facts, reeves);
        var heights = facts.Plan.Slots.Select(HeightOf).ToList();
        Rungs = [.. RolloutStates.Rungs.Select((_, rung) => heights.Count(height => height > rung))];
    }

    public IReadOnlyList<int> Rungs { get; }

    /// <summary>Whether no known node runs another version, or is stopping one.</summary>
    public bool IsClean => _facts.Instances.All(_facts.IsNew) && _facts.Leaving.Count == 0;

    public bool IsComplete =>
        IsClean && Rungs[^1] == _facts.Plan.Slots.Count && (Rungs[^1] > 0 || _facts.Plan.Wanted == 0);

    private int HeightOf(Slot slot)
    {
        if (_facts.Newcomer(slot) is not { Report.Started: true } newcomer)
            return _facts.Holds(slot.Node) ? 1 : 0;
        var present = _facts.At(slot.Index);
        var old = present.Count == 1 ? [] : present.Where(instance => !_facts.IsNew(instance)).ToList();
        return !newcomer.IsReady ? 2
            : !_reeves.Confirm(newcomer, TrafficStage.Active) ? 3
            : !old.TrueForAll(instance => _reeves.Confirm(instance, TrafficStage.Retiring)) ? 4
            : old.Count > 0 || _facts.Leaving.Contains(slot.Index) ? 5
            : 6;
    }
}
