using Crux.Contracts.Info;
using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Khan.Model;
using Crux.Khan.Planning;
using Crux.Scheduling.Nodes;
using Google.Protobuf;

namespace Crux.Scheduling.Volumes;

/// <summary>What the named volumes of its list mean for one service, at one step of proctor.</summary>
public sealed class NamedVolumeBook
{
    private readonly ListedService _service;
    private readonly StorageFacts _facts;
    private readonly ListStorage _storage;
    private readonly GroupBook? _group;
    private readonly List<VolumeUse> _ofSidecars;

    public NamedVolumeBook(ListedService service, StorageFacts facts)
    {
        _service = service;
        _facts = facts;
        _storage = facts.StorageOf(service);
        var group = _storage.GroupOf(service.Statement);
        _group = group is null ? null : new(group, facts);
        _ofSidecars = [.. group?.Uses.Where(use => use.Service.Program.Beside == service.Name) ?? []];
    }

    /// <summary>Those of its sidecars, which tie it to a node as its own do.</summary>
    public IEnumerable<VolumeMount> OfSidecars => _ofSidecars.Select(use => use.Mount);

    /// <summary>Whether it must run where named volumes are.</summary>
    public bool IsTied => _service.Statement.Program.NamedVolumes.Count + _ofSidecars.Count > 0;

    /// <summary>The move that takes it along; null if none is under way.</summary>
    public VolumeMove? Move => IsTied ? _group?.Move : null;

    /// <summary>The node that its group is being copied to, which must be ready for it before anything stops; null if there is none.</summary>
    public NodeId? Destination =>
        _group?.Move is { Phase: MovePhase.Copying } move ? MoveRecords.NodeOf(move.ToId) : null;

    /// <summary>Whether a claim waits for another service. No event of that one concerns this service, so it must look again.</summary>
    public bool AwaitsWriter { get; private set; }

    /// <summary>The change to the list's record that group info has yet to take.</summary>
    public IEnumerable<InfoWrite> Writes =>
        _storage.IsRecorded ? [] : [new(IntentKeys.ListVolumes + _storage.List, _storage.Record.ToByteArray())];

    public IEnumerable<VolumeId> IdsOf(ListedService version) => _storage.IdsOf(version.Statement);

    /// <summary>Restricts the plan to the node of the volumes.</summary>
    /// <param name="mayMove">For a preview: as if its volumes could go to any node that suits their group.</param>
    public ServiceInput Restrict(ServiceInput input, bool mayMove = false)
    {
        if (!IsTied || _group is null || _service.Statement.Program.Beside is not null)
            return input;
        var home = mayMove ? null : _group.FindHome([.. IdsOf(_service), .. _ofSidecars.Select(use => use.Id)]);
        return input with { Home = home, FindGroup = home is null ? ListGroup : null };

        List<ServiceInput> ListGroup() =>
            [.. _group.Services.Select(other => other.Name == _service.Name ? input : _facts.InputFor(other))];
    }

    /// <summary>Whether an instance runs on a copy that is no longer its volume. It must stop, or two copies would be live.</summary>
    public bool IsOnOrphan(PlacedInstance instance) =>
        instance.Assignment.NamedVolumes.Count > 0
        && instance.Assignment.NamedIds.Any(id => !BookOf(id).IsHome(id.Index, instance.Node));

    /// <summary>What a new instance waits for; null if it may start.</summary>
    public string? FindWait(Slot slot, ListedService version)
    {
        if (Move is { Phase: MovePhase.Cutover } move)
            return $"its volumes to reach {move.To}";
        var ids = IdsOf(version).ToList();
        if (ids.Count == 0)
            return null;
        if (!_storage.IsRecorded)
            return $"the store to record the volume {ids[0]}";
        return ids.Select(id => BookOf(id).FindWait(id, slot.Node)).OfType<string>().FirstOrDefault()
            ?? FindSecondWriter(slot, version)
            ?? FindUnlistedWriter(slot.Node, ids);
    }

    private VolumeBook BookOf(VolumeId id) => _group?.BookOf(id) ?? _facts.VolumesOf(id.Service);

    // 'crux apply' refuses this, but a count may also come from a manifest.
    private string? FindSecondWriter(Slot slot, ListedService version)
    {
        var listed = _facts.Catalog.Services.GetValueOrDefault(version.Name)?.Listed ?? version;
        var alone = _storage.Record.Volumes.Where(it => it.SingleWriters.Contains(version.Name)).Select(it => it.Name);
        var unshared = listed.Statement.Program.NamedVolumes.FirstOrDefault(it =>
            it.IsStorage && alone.Contains(it.Name)
        );
        var isFirst = slot.Index == 0 && _facts.Book.RecordsOf(version.Name).All(it => it.HasExited);
        return unshared is null || _service.Statement.IsSingle || isFirst
            ? null
            : $"a count of one, or 'shared' on its mount of {unshared.Name}. A second writer would destroy a database";
    }

    // As after a rename. Such an instance is about to stop, except during a hold.
    private string? FindUnlistedWriter(NodeId node, List<VolumeId> ids)
    {
        var names = ids.ConvertAll(id => $"{id}");
        var writer = _facts
            .Book.Nodes[node]
            .Instances.Values.Where(it => !it.HasExited && !_facts.Catalog.Services.ContainsKey(it.Service))
            .FirstOrDefault(it =>
                it.Report?.Status.WrittenVolumes.Any(names.Contains) is true
                || (it.Assignment ?? it.Origin)?.VolumeIds.Any(ids.Contains) is true
            );
        AwaitsWriter |= writer is not null;
        return writer is null ? null : $"{writer.Service} to stop, which has the same volume";
    }
}
