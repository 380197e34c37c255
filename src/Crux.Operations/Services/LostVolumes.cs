using Crux.Backups;
using Crux.Scheduling;

namespace Crux.Operations.Services;

/// <summary>Finds the data that a service waits for because its node is away.</summary>
public static class LostVolumes
{
    /// <summary>Its own folders, and those of the named volumes that it mounts.</summary>
    public static IEnumerable<PartState> Of(
        string service,
        IEnumerable<PartState> parts,
        IEnumerable<VolumeState> volumes
    )
    {
        var mounted = volumes
            .Where(it => it.Users.Contains(service))
            .Select(it => VolumeNames.Parse(it).Owner)
            .ToHashSet();
        return parts
            .Where(part => part.NodeIsAway)
            .Where(part => mounted.Contains(part.Subject) || part.Subject[..part.Subject.LastIndexOf('.')] == service);
    }

    /// <summary>The volumes that a move has left on one node, unless the part's newest snapshot is known to be newer.</summary>
    public static List<VolumeState> FindMovedCopies(PartState part, IEnumerable<VolumeState> volumes)
    {
        var own = volumes.Where(it => VolumeNames.Parse(it).Owner == part.Subject).ToList();
        var move = own.Find(it => it.Move is not null)?.Move.Record;
        // No copy is newer than the end of the last move.
        if (move is { EndedUnixMs: > 0 } && part.Newest?.UnixMs > move.EndedUnixMs)
            return [];
        var copies = own.FindAll(it => it.IsOldCopy);
        var node = (copies.Find(it => it.NodeId == move?.FromId) ?? copies.FirstOrDefault())?.Node;
        return copies.FindAll(it => it.Node == node);
    }
}
