using Crux.Scheduling.Changes;
using Crux.Scheduling.Holds;
using Crux.Scheduling.Places;

namespace Crux.Scheduling.Proctor;

/// <summary>Stores a service's places after its step, and has the nodes delete the containers' files that those no longer name.</summary>
internal static class PlaceUpkeep
{
    public static ServiceOutcome Apply(ServiceOutcome outcome, Situation situation)
    {
        if (situation.Restraint is Restraint.Starting or Restraint.StoreInDoubt)
            return outcome;

        var writes = PlaceBook.Store(outcome.Name, outcome.Places, situation.Intent).ToList();
        var unused = PlaceBook.ListUnusedFiles(outcome.Name, outcome.Places, situation.Book).ToList();
        if (writes.Count + unused.Count == 0 || !IsKnown(outcome, situation))
            return outcome;
        var duties = new SortedDictionary<NodeId, Duties>(outcome.Duties.ToDictionary());
        foreach (var instance in unused)
        {
            duties.TryAdd(instance.Node, new());
            duties[instance.Node].Discard.Add(instance.Id);
        }
        return outcome with { Writes = [.. outcome.Writes, .. writes], Duties = duties };
    }

    // Whether this proctor can read the service, or can be sure that no list has it.
    private static bool IsKnown(ServiceOutcome outcome, Situation situation) =>
        outcome.Versions is null
            ? situation.Intent.Lists.Values.All(list => list.Problem is null)
            : outcome.Versions.Effective is not null;
}
