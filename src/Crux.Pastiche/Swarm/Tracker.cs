using Crux.Contracts.Files;
using Crux.Pastiche.Holders;

namespace Crux.Pastiche.Swarm;

/// <summary>Introduces the nodes that fetch the same file to each other. The leader keeps the rosters, in memory only.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class Tracker(HolderLookup lookup, FileNetwork network)
{
    /// <summary>How often a node joins again during a long download. A roster is forgotten after two such periods without a join.</summary>
    public static readonly TimeSpan RejoinPeriod = TimeSpan.FromMinutes(1);

    /// <summary>Rosters at once. The one that was joined longest ago makes room.</summary>
    private const int MaxRosters = 256;

    private readonly Lock _gate = new();
    private readonly Dictionary<Checksum, (SwarmRoster Roster, long JoinedAt)> _rosters = [];

    /// <summary>Asks the leader for neighbours; empty if it does not answer.</summary>
    public async Task<IReadOnlyList<Holder>> JoinAsync(Checksum sum, CancellationToken cancellationToken)
    {
        var view = network.View.Current;
        if (view.Leader == view.Self)
            return Join(sum, network.Self);
        if (view.Leader is not { } id || view.Find(id) is not { } leader)
            return [];
        var request = new JoinRequest { Checksum = sum.ToString(), Node = network.Self };
        var reply = await network.TryCallAsync(
            FileNetwork.HolderOf(leader),
            HolderLookup.AnswerLimit,
            (peer, options) => peer.JoinAsync(request, options),
            cancellationToken
        );
        return reply?.Neighbours ?? [];
    }

    public List<Holder> Join(Checksum sum, Holder node)
    {
        lock (_gate)
        {
            foreach (
                var (old, _) in _rosters
                    .Where(it => network.Time.GetElapsedTime(it.Value.JoinedAt) > 2 * RejoinPeriod)
                    .ToList()
            )
                _rosters.Remove(old);
            var roster = _rosters.GetValueOrDefault(sum).Roster;
            if (roster is null)
            {
                if (lookup.ReadTable([sum]).Files is not [var file])
                    return [];
                if (_rosters.Count == MaxRosters)
                    _rosters.Remove(_rosters.MinBy(it => it.Value.JoinedAt).Key);
                roster = new SwarmRoster(Random.Shared);
                foreach (var holder in file.Holders)
                    roster.Add(holder);
            }
            _rosters[sum] = (roster, network.Time.GetTimestamp());
            return roster.Join(node);
        }
    }
}
