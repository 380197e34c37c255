using Crux.Contracts.Instances;
using Crux.Khan.Planning;
using Crux.Protos.Apps;

namespace Crux.Scheduling.Services;

/// <summary>The changes that one application needs at one step, and which of them may begin.</summary>
/// <param name="served">The indexes that have served before.</param>
/// <param name="isSilent">Whether the envoy is dead or does not answer. A dead instance is then replaced without it.</param>
public sealed class EnvoyGate(
    ServiceFacts facts,
    IReadOnlyList<EnvoyChange> approved,
    IReadOnlySet<int> served,
    bool isSilent,
    string waitsFor
)
{
    public ServiceFacts Facts => facts;

    /// <summary>What a change that is not permitted waits for.</summary>
    public string WaitsFor => waitsFor;

    /// <summary>By index. Stops are added as the reconciler finds them.</summary>
    public SortedDictionary<int, EnvoyChange> Changes { get; } =
        new(
            facts
                .Plan.Slots.Where(slot => facts.Newcomer(slot) is null && facts.FindObstacle(slot) is null)
                .ToDictionary(slot => slot.Index, slot => Describe(facts, KindOf(facts, slot, served), slot))
        );

    /// <summary>Whether a change would begin now but for the envoy. Only then is it asked, so that its answer is fresh.</summary>
    public bool IsAwaited { get; private set; }

    /// <summary>Whether changes had waited for <see cref="Envoys.EnvoyDialogue.WarnAfter"/> before this step.</summary>
    public bool IsOverdue { get; init; }

    /// <summary>Whether a change has been let through.</summary>
    public bool HasPermitted { get; private set; }

    public bool IsOpen(int index) =>
        Changes.TryGetValue(index, out var change)
        && (approved.Contains(change) || IsForced(change) || (isSilent && IsDead(change)));

    /// <summary>The same as <see cref="IsOpen"/>, for a change that nothing else holds up.</summary>
    public bool Permits(int index)
    {
        var isOpen = IsOpen(index);
        (IsAwaited, HasPermitted) = (IsAwaited || (!isOpen && Changes.ContainsKey(index)), HasPermitted || isOpen);
        return isOpen;
    }

    public bool PermitsStop(int index)
    {
        Changes[index] = Describe(facts, ChangeKind.Stop, facts.At(index)[0].Slot);
        return Permits(index);
    }

    public bool IsForced(EnvoyChange change) =>
        facts.Intent.Forced.TryGetValue(facts.Service.Name, out var onlyMoves)
        && (
            !onlyMoves
            || change.Kind == ChangeKind.Move
            || facts.At(change.Index).Any(instance => facts.IsDraining(instance.Node))
        );

    private static ChangeKind KindOf(ServiceFacts facts, Slot slot, IReadOnlySet<int> served) =>
        facts.At(slot.Index).ElementAtOrDefault(0) switch
        {
            null => served.Contains(slot.Index) ? ChangeKind.Replace : ChangeKind.Start,
            var old when old.Node != slot.Node => ChangeKind.Move,
            var old => facts.IsNew(old) ? ChangeKind.Restart : ChangeKind.Update,
        };

    private static EnvoyChange Describe(ServiceFacts facts, ChangeKind kind, Slot slot) =>
        new()
        {
            Kind = kind,
            Index = slot.Index,
            Node = facts.Nodes[slot.Node].Inventory.Name,
            Address = facts.Nodes[slot.Node].Inventory.Address,
            HasData = facts.Plan.Service.Program.Volumes.Any(volume =>
                facts
                    .Intent.Volumes.GetValueOrDefault($"{new VolumeId(slot.Service, slot.Index, volume.Name)}")
                    ?.Created == true
            ),
        };

    private bool IsDead(EnvoyChange change) =>
        change.Kind is not (ChangeKind.Start or ChangeKind.Stop)
        && facts.At(change.Index).All(instance => instance.State is InstanceStates.Backoff or InstanceStates.Failed);
}
