using Google.Protobuf;

namespace Crux.Scheduling.Changes;

/// <summary>Whether group info and the flock's election keep their majorities without some nodes.</summary>
internal static class Majorities
{
    /// <summary>What is lost; nothing if the voters are not known.</summary>
    public static IEnumerable<LostPart> FindLost(StoreVoters? store, IReadOnlySet<NodeId> gone)
    {
        if (store is null)
            yield break;
        var keepers = store.Voters.Count(voter => voter.Healthy && !IsGone(voter.NodeId));
        var electors = store.Electors.Count(id => !IsGone(id));
        if (store.Voters.Any(voter => IsGone(voter.NodeId)) && 2 * keepers <= store.Voters.Count)
            yield return Of("store", "the store", $"{keepers} of its {store.Voters.Count} store nodes would be left");
        else if (electors < store.Electors.Count && 2 * electors <= store.Electors.Count)
            yield return Of(
                "leader",
                "the leader",
                $"{electors} of the flock's {store.Electors.Count} voters would be left"
            );

        bool IsGone(ByteString id) => id.Length == NodeId.SizeBytes && gone.Contains(NodeId.Read(id.Span));
    }

    private static LostPart Of(string kind, string name, string left) =>
        new()
        {
            Kind = kind,
            Name = name,
            Reason = $"{left}, which is no majority. That needs three healthy nodes",
        };
}
