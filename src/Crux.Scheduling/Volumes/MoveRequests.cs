using Crux.Contracts.Info;
using Crux.Intent;
using Crux.Intent.Snapshots;

namespace Crux.Scheduling.Volumes;

/// <summary>Decides what an operator's request to move a volume stores.</summary>
public static class MoveRequests
{
    /// <summary>Folders and volumes of one group. They switch to the new node in one transaction, and this suits etcd's defaults.</summary>
    private const int MaxWrites = 90;

    /// <summary>The new move of each folder that goes along, by its owner; empty with the reason if there can be none now.</summary>
    /// <param name="to">A node's name or id; empty to let proctor choose.</param>
    public static SortedDictionary<string, VolumeMove> Try(
        Catalog catalog,
        string owner,
        string to,
        long nowUnixMs,
        out string problem
    )
    {
        var intent = catalog.Intent;
        var moves = new SortedDictionary<string, VolumeMove>(StringComparer.Ordinal);
        if (MoveRecords.TryRequest(intent, owner, to, nowUnixMs, out problem) is not { } asked)
            return moves;
        if (catalog.GroupAt(owner) is not { } group)
            return new(moves) { [owner] = asked };

        var owners = ListOwners(catalog, group, MoveRecords.NodeOf(asked.FromId));
        problem = FindProblem(intent, group, owner, owners) ?? "";
        foreach (var other in problem.Length == 0 ? owners : [])
        {
            if (MoveRecords.TryRequest(intent, other, to, nowUnixMs, out problem) is not { } move)
                return [];
            move.Together.AddRange(owners);
            moves[other] = move;
        }
        return moves;
    }

    /// <summary>Stores all of them or none.</summary>
    public static InfoTransaction Store(IntentSnapshot intent, IEnumerable<KeyValuePair<string, VolumeMove>> moves) =>
        Join(moves.Select(it => MoveRecords.Store(intent, it.Key, it.Value)));

    public static InfoTransaction Join(IEnumerable<InfoTransaction> changes)
    {
        var all = changes.ToList();
        return new([.. all.SelectMany(it => it.Conditions)], [.. all.SelectMany(it => it.Writes)]);
    }

    /// <summary>The folders on a node that hold data of a group: its named volumes, and its services' own ones.</summary>
    internal static List<string> ListOwners(Catalog catalog, VolumeGroup volumes, NodeId node)
    {
        var own =
            from service in volumes.Services
            where catalog.Services.GetValueOrDefault(service)?.Effective?.Statement.Program.Volumes.Count > 0
            from id in catalog.Intent.VolumeIds.GetValueOrDefault(service, [])
            select id[..id.LastIndexOf('.')];
        return
        [
            .. volumes
                .Owners.Union(own)
                .Where(owner =>
                    MoveRecords
                        .BindingsOf(catalog.Intent, owner)
                        .Exists(it => it.Binding.Created && VolumeBook.NodeOf(it.Binding) == node)
                )
                .Order(StringComparer.Ordinal),
        ];
    }

    private static string? FindProblem(IntentSnapshot intent, VolumeGroup group, string owner, List<string> owners)
    {
        if (!owners.Contains(owner))
            return $"{owner} holds no data yet. See 'crux volume ls'.";
        if (owners.Sum(other => 1 + MoveRecords.BindingsOf(intent, other).Count) > MaxWrites)
            return $"Its services have more than {MaxWrites / 2} volumes, which is too many for one move. Lower their counts first.";
        return group
            .Services.Select(service => (Service: service, Path: MountRecords.FindBindingPath(intent, service)))
            .Where(it => it.Path is not null)
            .Select(it =>
                $"{it.Service} would go along, and also writes to {it.Path}, which would stay behind. "
                + "Make that mount a volume, 'read-only' or 'shared'."
            )
            .FirstOrDefault();
    }
}
