using System.Collections.Immutable;
using Crux.Contracts.Instances;
using Crux.Intent;

namespace Crux.Scheduling.Nodes;

/// <summary>The nodes that proctor knows, with their instances, volumes and callers indexed by service.</summary>
/// <remarks>Its collections are immutable, so <see cref="Copy"/> takes constant time.</remarks>
public sealed class NodeBook
{
    private NameIndex<(NodeId Node, string Id)> _instances = new();

    /// <summary>By the api in a folder's name, the instances that have a named volume there.</summary>
    private NameIndex<(NodeId Node, string Id)> _mounters = new();
    private NameIndex<(string Id, NodeId Node, string Path)> _volumes = new();
    private NameIndex<(NodeId Node, int Index, ulong Id)> _seals = new(),
        _incoming = new(),
        _replicas = new();
    private NameIndex<NodeId> _callers = new();

    /// <summary>A step asks for these many times. A copy has none, because several threads read it.</summary>
    private Dictionary<string, InstanceRecord[]>? _recordsOf = [];
    private Dictionary<string, PlacedInstance[]>? _instancesOf = [];

    /// <summary>How many instances of each service are <see cref="InstanceRecord.IsComing"/>. A copy has no counts either.</summary>
    private Dictionary<string, int>? _coming = [];

    /// <summary>The sum of those counts.</summary>
    public int Coming { get; private set; }

    public ImmutableSortedDictionary<NodeId, NodeRecord> Nodes { get; private set; } = Maps.ByNode<NodeRecord>();

    /// <summary>The nodes whose dean is not connected, and whose grace has not ended.</summary>
    public ImmutableSortedSet<NodeId> Away { get; private set; } = [];

    /// <summary>The services that have an instance or a volume.</summary>
    public IEnumerable<string> Services =>
        _instances.Names.Union(_volumes.Names).Union(_replicas.Names).Where(name => name.Length > 0);

    public NodeBook Copy()
    {
        var copy = (NodeBook)MemberwiseClone();
        copy._recordsOf = null;
        copy._instancesOf = null;
        copy._coming = null;
        return copy;
    }

    public IReadOnlyList<InstanceRecord> RecordsOf(string service) =>
        Recall(_recordsOf, service, () => [.. _instances[service].Select(it => Nodes[it.Node].Instances[it.Id])]);

    /// <summary>A service's assignments, the newest first.</summary>
    public IReadOnlyList<PlacedInstance> InstancesOf(string service) =>
        Recall(_instancesOf, service, () =>
            [
                .. RecordsOf(service)
                    .Where(record => record.Assignment is not null)
                    .Select(Place)
                    .OrderByDescending(instance => new UInt128(instance.Assignment.Epoch, instance.Assignment.Serial)),
            ]
        );

    /// <summary>The instances that may have a volume in the folders of an api: its own, and those that mount one.</summary>
    public IEnumerable<InstanceRecord> UsersOf(string api) =>
        _mounters[api].IsEmpty ? RecordsOf(api) : RecordsOf(api).Union(MountersOf(api));

    /// <summary>Those of them that are assigned.</summary>
    public IEnumerable<PlacedInstance> AssignedUsersOf(string api) =>
        InstancesOf(api)
            .Concat(MountersOf(api).Where(it => it.Assignment is not null && it.Service != api).Select(Place));

    /// <summary>The volumes of a service that nodes have reported.</summary>
    public IEnumerable<(string Id, NodeId Node, string Path)> VolumesOf(string service) => _volumes[service];

    /// <summary>The sealed volumes of a service that connected nodes have, once for each instance.</summary>
    public IEnumerable<(NodeId Node, int Index, ulong Seal)> SealsOf(string service) =>
        _seals[service].Where(it => !Away.Contains(it.Node));

    /// <summary>The incoming copies of a service's volumes on connected nodes.</summary>
    public IEnumerable<(NodeId Node, int Index, MoveProgress Copy)> IncomingOf(string service) =>
        from it in _incoming[service]
        where !Away.Contains(it.Node)
        select (
            it.Node,
            it.Index,
            Nodes[it.Node]
                .Report.Moves.Incoming.First(copy => copy.Id == it.Id && copy.Owner == $"{service}.{it.Index}")
        );

    /// <summary>The copies of a service's replicated folders that connected nodes have.</summary>
    public IEnumerable<(NodeId Node, int Index, ulong Serial)> ReplicasOf(string service) =>
        _replicas[service].Where(it => !Away.Contains(it.Node));

    /// <summary>The nodes that may have a client of a service.</summary>
    public IEnumerable<NodeId> CallersOf(string service) => _callers[service];

    public bool HasComing(string service) => _coming?.ContainsKey(service) == true;

    public bool Runs(NodeId node, string service) =>
        Nodes.GetValueOrDefault(node)?.Assigned.Any(it => it.Service == service) == true;

    /// <summary>Takes a dean's report, and adds the services about which it says something new to <paramref name="touched"/>.</summary>
    /// <param name="progressed">Gets instead the services whose only news is that a start goes well.</param>
    public void Take(NodeId id, DeanReport report, ISet<string> touched, ISet<string>? progressed = null)
    {
        var before = Nodes.GetValueOrDefault(id);
        Nodes = Nodes.SetItem(id, (before ?? new NodeRecord(id, report)) with { Report = report, AwaySince = null });
        Away = Away.Remove(id);

        var reported = new HashSet<string>();
        foreach (var instance in report.Instances.Where(instance => reported.Add(instance.Status.Id)))
        {
            var known = before?.Instances.GetValueOrDefault(instance.Status.Id);
            if (instance.Equals(known?.Report))
                continue;
            // One object for both, since a large flock has a hundred thousand.
            if (known?.Assignment is { } assigned && assigned.Equals(instance.Assignment))
                instance.Assignment = assigned;
            var isProgress = known is { IsComing: true } && (instance.IsComing() || IsFirstServing(instance));
            var record = (known ?? new InstanceRecord(id, instance.Status.Id, ServiceOf(instance))) with
            {
                Report = instance,
                Origin = instance.Assignment ?? known?.Origin,
            };
            // What a new node runs stays assigned to it. The next step decides about what was replaced meanwhile.
            Put(
                before is null ? record with { Assignment = instance.Assignment, Traffic = instance.Traffic } : record,
                isProgress ? progressed ?? touched : touched
            );
        }
        foreach (
            var gone in (before?.Instances.Values ?? []).Where(record =>
                record.Report is not null && !reported.Contains(record.Id)
            )
        )
            Put(gone with { Report = null, Origin = null }, touched);

        if (before is null || !report.HasSameRestAs(before.Report))
            TakeRest(id, before?.Report, report, touched);
        if (before is { AwaySince: not null })
            NoteConnection(Nodes[id], touched);
    }

    public void MarkAway(NodeId id, Instant now, ISet<string> touched)
    {
        if (Nodes.GetValueOrDefault(id) is not { AwaySince: null } node)
            return;
        Nodes = Nodes.SetItem(id, node with { AwaySince = now });
        Away = Away.Add(id);
        NoteConnection(node, touched);
    }

    public void Remove(NodeId id, ISet<string> touched)
    {
        var node = Nodes[id];
        foreach (var record in node.Instances.Values)
            Put(record with { Assignment = null, Report = null }, touched);
        TakeRest(id, node.Report, after: null, touched);
        Nodes = Nodes.Remove(id);
        Away = Away.Remove(id);
    }

    public void Assign(NodeId node, Assignment assignment, Traffic? traffic) =>
        Put(
            new InstanceRecord(node, assignment.Id, assignment.Service) { Assignment = assignment, Traffic = traffic },
            touched: null
        );

    public void Unassign(NodeId node, string id) =>
        Put(Nodes[node].Instances[id] with { Assignment = null, Traffic = null }, touched: null);

    /// <summary>Returns whether that is a change.</summary>
    public bool SetTraffic(NodeId node, string id, Traffic? traffic)
    {
        if (
            Nodes[node].Instances.GetValueOrDefault(id) is not { Assignment: not null } record
            || Equals(record.Traffic, traffic)
        )
            return false;
        Put(record with { Traffic = traffic }, touched: null);
        return true;
    }

    private static T[] Recall<T>(Dictionary<string, T[]>? known, string service, Func<T[]> list)
    {
        if (known?.GetValueOrDefault(service) is { } items)
            return items;
        items = list();
        if (items.Length > 0)
            known?.Add(service, items);
        return items;
    }

    private static bool IsFirstServing(InstanceReport report) =>
        report is { Started: true, Refusal: "", Status: { Phase: InstancePhase.Serving, Restarts: 0 } };

    private static string ServiceOf(InstanceReport report) =>
        report.Local ? "" : report.Assignment?.Service ?? ServiceNames.ApiOf(report.Status.Instance);

    // The services that depend on whether a node is connected.
    private static IEnumerable<string> Concerns(NodeRecord node) =>
        node
            .Services.Concat(node.Report.Views.Select(view => view.Service))
            .Concat(VolumesIn(node.Report).Select(it => it.Service))
            .Concat(IncomingIn(node.Report).Select(it => it.Service))
            .Concat(ReplicasIn(node.Report).Select(it => it.Service));

    private static IEnumerable<(string Service, int Index, ulong Id)> SealsIn(DeanReport? report) =>
        Parse((report?.Volumes ?? []).Where(volume => volume.Seal != 0).Select(volume => (volume.Id, volume.Seal)));

    private static IEnumerable<(string Service, int Index, ulong Id)> IncomingIn(DeanReport? report) =>
        Parse((report?.Moves?.Incoming ?? []).Select(copy => ($"{copy.Owner}.any", copy.Id)));

    private static IEnumerable<(string Service, int Index, ulong Id)> ReplicasIn(DeanReport? report) =>
        Parse((report?.Replicas ?? []).Select(copy => ($"{copy.Owner}.any", copy.Id?.Serial ?? 0)));

    private static IEnumerable<(string Service, int Index, ulong Id)> Parse(
        IEnumerable<(string Volume, ulong Id)> copies
    ) =>
        from copy in copies
        let volume = VolumeId.TryParse(copy.Volume, out var id) ? id : default(VolumeId?)
        where volume is not null
        select (volume.Value.Service, volume.Value.Index, copy.Id);

    private static IEnumerable<(string Service, string Id, string Path)> VolumesIn(DeanReport? report) =>
        from volume in report?.Volumes ?? []
        let service = VolumeId.TryParse(volume.Id, out var id) ? id.Service : null
        where service is not null
        select (service, volume.Id, volume.Path);

    private static IEnumerable<string> CalledIn(DeanReport? report) => report?.Followed.AsEnumerable() ?? [];

    private static IEnumerable<string> FoldersOf(InstanceRecord? record) =>
        (record?.Assignment ?? record?.Origin) is { NamedVolumes.Count: > 0 } assignment
            ? assignment.NamedIds.Select(id => id.Service)
            : [];

    private IEnumerable<InstanceRecord> MountersOf(string api) =>
        _mounters[api].Select(it => Nodes[it.Node].Instances[it.Id]);

    private void NoteConnection(NodeRecord node, ISet<string> touched)
    {
        touched.UnionWith(Concerns(node));
        foreach (var record in node.Instances.Values)
            _instancesOf?.Remove(record.Service);
    }

    private PlacedInstance Place(InstanceRecord record)
    {
        var isAway = Away.Contains(record.Node);
        var state = isAway ? InstanceStates.Unknown : InstanceStates.Of(record.Report);
        return new(
            record.Node,
            record.Assignment!,
            state,
            Assignments.StageOf(record.Traffic),
            isAway ? null : record.Report
        );
    }

    private void Put(InstanceRecord record, ISet<string>? touched)
    {
        var node = Nodes[record.Node];
        var key = (record.Node, record.Id);
        var exists = record.Assignment is not null || record.Report is not null;
        var instances = exists ? node.Instances.SetItem(record.Id, record) : node.Instances.Remove(record.Id);
        var known = node.Instances.GetValueOrDefault(record.Id);
        foreach (var service in (ReadOnlySpan<string>)[record.Service, known?.Service ?? record.Service])
        {
            _recordsOf?.Remove(service);
            _instancesOf?.Remove(service);
        }
        CountComing(known, -1);
        CountComing(record, 1);
        if (known?.Service != record.Service || !exists)
        {
            _instances = known is null ? _instances : _instances.Remove(known.Service, key);
            _instances = exists ? _instances.Add(record.Service, key) : _instances;
        }
        foreach (var api in FoldersOf(known))
        {
            _mounters = _mounters.Remove(api, key);
            touched?.Add(api);
        }
        foreach (var api in FoldersOf(exists ? record : null))
        {
            _mounters = _mounters.Add(api, key);
            touched?.Add(api);
        }
        Nodes = Nodes.SetItem(node.Id, node with { Instances = instances });
        if (record.Service.Length > 0)
            touched?.Add(record.Service);
    }

    private void CountComing(InstanceRecord? record, int change)
    {
        if (_coming is null || record is not { IsComing: true })
            return;
        Coming += change;
        var count = _coming.GetValueOrDefault(record.Service) + change;
        if (count == 0)
            _coming.Remove(record.Service);
        else
            _coming[record.Service] = count;
    }

    private void TakeRest(NodeId node, DeanReport? before, DeanReport? after, ISet<string> touched)
    {
        foreach (var (service, id, path) in VolumesIn(before).Except(VolumesIn(after)))
        {
            _volumes = _volumes.Remove(service, (id, node, path));
            touched.Add(service);
        }
        foreach (var (service, id, path) in VolumesIn(after).Except(VolumesIn(before)))
        {
            _volumes = _volumes.Add(service, (id, node, path));
            touched.Add(service);
        }
        _seals = Update(_seals, SealsIn);
        _incoming = Update(_incoming, IncomingIn);
        _replicas = Update(_replicas, ReplicasIn);
        var changedCopies = (after?.Replicas ?? []).Except(before?.Replicas ?? []);
        touched.UnionWith(changedCopies.Select(copy => VolumeId.In(copy.Owner, "any").Service).OfType<string>());
        if (!Equals(before?.Moves, after?.Moves))
            touched.UnionWith(IncomingIn(after).Select(it => it.Service));
        foreach (var service in CalledIn(before).Except(CalledIn(after)))
            _callers = _callers.Remove(service, node);
        foreach (var service in CalledIn(after).Except(CalledIn(before)))
            _callers = _callers.Add(service, node);

        IEnumerable<ReeveView> viewsBefore = before?.Views ?? [],
            viewsAfter = after?.Views ?? [];
        touched.UnionWith(
            viewsBefore.Except(viewsAfter).Concat(viewsAfter.Except(viewsBefore)).Select(view => view.Service)
        );

        NameIndex<(NodeId, int, ulong)> Update(
            NameIndex<(NodeId, int, ulong)> index,
            Func<DeanReport?, IEnumerable<(string, int, ulong)>> read
        )
        {
            foreach (var (service, number, id) in read(before).Except(read(after)))
            {
                index = index.Remove(service, (node, number, id));
                touched.Add(service);
            }
            foreach (var (service, number, id) in read(after).Except(read(before)))
            {
                index = index.Add(service, (node, number, id));
                touched.Add(service);
            }
            return index;
        }
    }
}
