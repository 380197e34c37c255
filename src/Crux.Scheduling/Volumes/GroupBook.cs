using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Khan.Planning;

namespace Crux.Scheduling.Volumes;

/// <summary>Where one group of named volumes is, and who uses it, at one step of proctor.</summary>
public sealed class GroupBook(VolumeGroup group, StorageFacts facts)
{
    private readonly Dictionary<string, VolumeBook> _books = [];

    public VolumeGroup Group => group;

    /// <summary>The move of its folders that is under way; null if there is none.</summary>
    public VolumeMove? Move =>
        group
            .Owners.Where(owner => !facts.Intent.IsRestored(IntentKeys.Moves + owner))
            .Select(owner => facts.Intent.Moves.GetValueOrDefault(owner))
            .FirstOrDefault(move => move?.IsUnderWay() is true);

    /// <summary>Its services without their sidecars, each in the version that needs the volumes.</summary>
    public IEnumerable<ListedService> Services => group.Services.Select(FindVersion).OfType<ListedService>();

    public VolumeBook BookOf(VolumeId id) =>
        _books.TryGetValue(id.Service, out var book) ? book : _books[id.Service] = facts.VolumesOf(id.Service);

    /// <summary>Null while none of the volumes has a node.</summary>
    /// <param name="own">Those that one service mounts. They count before the others.</param>
    public VolumeHome? FindHome(IReadOnlyList<VolumeId> own)
    {
        var homes = HomesOf(own.Where(MayHaveData));
        if (homes is [var one, var other, ..])
            return new(
                Node: null,
                $"the volume {one.Id} is on {one.Name}, and {other.Id} on {other.Name}. See 'crux volume move'"
            );
        if (
            homes.Concat(HomesOf(group.Ids.Where(MayHaveData))).Concat(HomesOf(own.Concat(group.Ids))).ToList()
            is not [var home, ..]
        )
            return null;
        return Move is { Phase: MovePhase.Cutover }
            ? new(home.Node, $"the volume {home.Id} is moving to {home.Name}")
            : new(home.Node, $"the volume {home.Id} binds it to {home.Name}")
            {
                // A move or a failover has stopped them, so they start again wherever the volumes are.
                DespiteDrain =
                    Move is { Phase: MovePhase.Starting or MovePhase.Undoing, WasRunning: true }
                    || BookOf(home.Id).FindReplicated(home.Id.Index) is not null,
            };
    }

    /// <summary>Asks for bindings of the group's volumes in one book, on the node that its services are planned on.</summary>
    /// <remarks>A binding that nobody asks for any more is dropped while there is no data, so the group can choose again.</remarks>
    public void Bind(string api, VolumeBook book, PlanningTable table)
    {
        var ids = group.Ids.Where(id => id.Service == api).ToList();
        // A move carries only what exists.
        if (
            ids.TrueForAll(id => facts.Intent.Volumes.GetValueOrDefault($"{id}")?.Created is true)
            || Move?.CanUndo() is true
        )
            return;
        var services = Services.ToList();
        var isRecorded = services.TrueForAll(service => facts.StorageOf(service).IsRecorded);
        // Files that a mount has on one node decide, and the nodes have yet to say which that is.
        if (
            !isRecorded
            || services.Exists(service =>
                new MountBook(service, facts.Catalog, facts.Book).Survey?.Demand() is not null
            )
        )
            return;

        var planner = new GroupPlanner(table, services.ConvertAll(service => facts.InputFor(service)));
        if ((FindHome(ids) is { } home ? home.Node : planner.Planned) is not { } node)
            return;
        if (!group.Ids.Any(MayHaveData) && planner.FindObstacle(node) is not null)
            return;
        foreach (var use in group.Uses.Where(use => use.Id.Service == api))
        {
            if (book.IsBound(use.Id) || table.ReservedBy(use.Service.Name).Any(it => IsFor(use, node, it)))
                book.Want(use.Id, node);
        }
    }

    private static bool IsFor(VolumeUse use, NodeId node, Reservation reservation) =>
        reservation.Node == node && reservation.Program.NamedVolumes.Any(mount => mount.Name == use.Mount.Name);

    private bool MayHaveData(VolumeId id) => BookOf(id).MayHaveData(id.Index);

    private List<(VolumeId Id, NodeId Node, string Name)> HomesOf(IEnumerable<VolumeId> ids) =>
        [
            .. (
                from id in ids
                let home = BookOf(id).FindHome(id.Index)
                where home is not null
                select (Id: id, home.Value.Node, home.Value.Name)
            ).DistinctBy(it => it.Node),
        ];

    private ListedService? FindVersion(string name)
    {
        if (facts.TriedList is { } tried && facts.Intent.Bound(tried).FirstOrDefault(it => it.Name == name) is { } next)
            return next;
        var versions = facts.Catalog.Services.GetValueOrDefault(name);
        // A request that proctor has yet to take, or has refused, counts only if it is what ties the service to the group.
        var mounts =
            versions?.Effective?.Statement.Program.NamedVolumes.Count > 0
            || versions?.Requested.Statement.Program.NamedVolumes.Count == 0;
        return mounts ? versions!.Effective : versions?.Requested;
    }
}
