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

/// <summary>
/// Which node has the data of each writable mount of one service, at one step of proctor.
/// An instance starts only after its binding is stored, so no later proctor starts it on the same path of another node.
/// </summary>
public sealed class MountBook
{
    private readonly ListedService _service;
    private readonly Catalog _catalog;
    private readonly NodeBook _book;
    private readonly List<MountLine> _mounts;
    private readonly Lazy<MountSurvey?> _survey;

    /// <summary>Also those of paths that the service no longer mounts.</summary>
    private readonly Dictionary<VolumeId, VolumeBinding> _bindings = [];

    private readonly SortedDictionary<int, (NodeId Node, string Rule)> _homes = [];
    private readonly Dictionary<int, NodeId> _claims = [];

    public MountBook(ListedService service, Catalog catalog, NodeBook book)
    {
        _service = service;
        _catalog = catalog;
        _book = book;
        _survey = new(PlanSurvey, isThreadSafe: false);
        _mounts = catalog.Intent.BindingMountsOf(service);
        if (_mounts.Count == 0)
            return;

        foreach (var (id, binding) in MountRecords.Of(Intent, service.Name))
            _bindings[id] = binding;
        foreach (var (id, binding) in _bindings.Where(it => _mounts.Exists(mount => mount.Name == it.Key.Name)))
        {
            // A binding from a backup may be older than the instance that runs.
            if (Intent.IsRestored(IntentKeys.Mounts + id) && FindRunning(id.Index) is not null)
                continue;
            var rule = $"the mount {id} binds it to {VolumeBook.NameOf(binding, book)}";
            _homes.TryAdd(id.Index, (VolumeBook.NodeOf(binding), rule));
        }

        // An instance that ran before it had a binding has its data where it runs.
        foreach (
            var index in book.InstancesOf(service.Name)
                .Select(it => it.Assignment.Index)
                .Where(it => !_homes.ContainsKey(it))
        )
        {
            if (FindRunning(index) is { } node)
                _homes[index] = (node, $"the mount {IdOf(index, _mounts[0])} binds it to {NameOf(node)}");
        }
    }

    public IEnumerable<(Slot Slot, string Rule)> Bound =>
        _homes.Select(it => (new Slot(_service.Name, it.Key, it.Value.Node), it.Value.Rule));

    /// <summary>Whether a claim waits for another service. No event of that one concerns this service, so it must look again.</summary>
    public bool AwaitsWriter { get; private set; }

    /// <summary>Null if a binding or an instance says where the files are, or if each node has its own.</summary>
    public MountSurvey? Survey => _survey.Value;

    private IntentSnapshot Intent => _catalog.Intent;

    /// <summary>Where a new instance finds the files that it shares with others; null if it shares none.</summary>
    public SharedPaths? FindSharedPaths()
    {
        var mounts = ListShared();
        if (mounts.Count == 0)
            return null;
        var users = mounts.SelectMany(mount => Intent.UsersOf(_service, mount)).Distinct();
        return new(mounts[0].Source, [.. Survey?.Homes ?? FindHomes(mounts)], [.. users]);
    }

    /// <summary>Asks for the mounts of an instance. Returns what it waits for; null if it may start.</summary>
    public string? Claim(Slot slot)
    {
        if (Survey?.Demand() is { } silent)
            return silent;
        if (_mounts.Count == 0)
            return null;

        _claims[slot.Index] = slot.Node;
        if (
            _mounts.Select(mount => IdOf(slot.Index, mount)).FirstOrDefault(id => !IsBound(id, slot.Node)) is
            { Name: not null } unbound
        )
            return $"the store to record the mount {unbound}";

        // Such an instance is about to stop, except during a hold.
        var unlisted = _book
            .Nodes[slot.Node]
            .Instances.Values.Where(it =>
                it is { Report.Local: false, HasExited: false } && !_catalog.Services.ContainsKey(it.Service)
            );
        var writer = unlisted.FirstOrDefault(it => it.Report!.Status.WrittenPaths.Any(IsMounted));
        AwaitsWriter |= writer is not null;
        return writer is null ? null : $"{writer.Service} to stop, which writes to the same path";
    }

    /// <summary>The paths that an instance must have to itself, and that a program outside Crux may have had until now.</summary>
    public IEnumerable<string> ListNew(ProgramSettings program, int index, RolloutRecord? rollout)
    {
        // A binding outlives its service, and another program may have had the path since.
        var isNewService = !_service.IsJob && rollout?.Current is null or { From: "", Phase: RolloutPhase.Rolling };
        return program
            .StorageMounts.Where(mount => isNewService || (IsMounted(mount.Source) && !HasBeenUsed(mount)))
            .Select(mount => mount.Source);

        bool HasBeenUsed(MountLine mount) => _bindings.GetValueOrDefault(IdOf(index, mount)) is { Created: true };
    }

    /// <summary>The changes to the bindings, after all claims of the step.</summary>
    public IEnumerable<InfoWrite> Writes()
    {
        var homes = _homes
            .Select(it => (Index: it.Key, it.Value.Node))
            .UnionBy(_claims.Select(it => (Index: it.Key, Node: it.Value)), it => it.Index);
        foreach (var (index, node) in homes.Where(it => IsConnected(it.Node)))
        {
            var hasRun = RecordsAt(index, node).Any(HasRun);
            var isWanted = _claims.ContainsKey(index) || RecordsAt(index, node).Any(it => it.Assignment is not null);
            foreach (var mount in _mounts)
            {
                var id = IdOf(index, mount);
                var isBound = IsBound(id, node);
                if (isBound && _bindings[id].Created)
                    continue;
                if (hasRun || (isWanted && !isBound))
                    yield return new(IntentKeys.Mounts + id, NewBinding(mount, node, hasRun).ToByteArray());
                // The node has refused the instance, as when it lacks the path. So another node may have the data.
                else if (isBound && !isWanted)
                    yield return new(IntentKeys.Mounts + id, null);
            }
        }
    }

    // A stopped instance does not count: it may be from before the operator has released the mount.
    private static bool HasRun(InstanceRecord record) => record.Report is { Started: true } && !record.HasExited;

    private List<MountLine> ListShared() =>
        [.. Intent.MountsOf(_service).Where(it => it.IsStorage || Intent.UsersOf(_service, it).Any())];

    // Any service's binding counts, so that the data is found again after a rename, or from another list.
    private IEnumerable<(NodeId Node, string Rule)> FindHomes(List<MountLine> mounts) =>
        Intent
            .Mounts.Where(it =>
                it.Value.Created && mounts.Exists(mount => MountLine.Overlap(mount.Source, it.Value.Path))
            )
            .Where(it => VolumeId.TryParse(it.Key, out var id) && HordeNames.HordeOf(id.Service) == _service.Horde)
            .Select(it => (VolumeBook.NodeOf(it.Value), $"the mount {it.Key} has its data on {it.Value.Node}"));

    private MountSurvey? PlanSurvey()
    {
        var mounts = ListShared();
        var isFree =
            mounts.Count > 0
            && _homes.Count == 0
            && _service.Statement is { On: null, Apart.Count: 0, Program.Beside: null };
        return isFree && _book.InstancesOf(_service.Name).Count == 0 && !FindHomes(mounts).Any()
            ? MountSurvey.Of([.. mounts.Select(mount => mount.Source).Distinct()], _book)
            : null;
    }

    private VolumeBinding NewBinding(MountLine mount, NodeId node, bool hasRun) =>
        new()
        {
            Version = VolumeBook.Version,
            NodeId = MoveRecords.BytesOf(node),
            Node = NameOf(node),
            Created = hasRun,
            Path = mount.Source,
        };

    private NodeId? FindRunning(int index) =>
        _book
            .InstancesOf(_service.Name)
            .FirstOrDefault(it => it.Assignment.Index == index && it.Report is { Started: true })
            ?.Node;

    private IEnumerable<InstanceRecord> RecordsAt(int index, NodeId node) =>
        _book
            .RecordsOf(_service.Name)
            .Where(it => it.Node == node && (it.Assignment?.Index ?? it.Report?.Status.Index) == index);

    private VolumeId IdOf(int index, MountLine mount) => new(_service.Name, index, mount.Name);

    private bool IsBound(VolumeId id, NodeId node) =>
        _bindings.TryGetValue(id, out var binding) && VolumeBook.NodeOf(binding) == node;

    private bool IsMounted(string path) => _mounts.Exists(mount => MountLine.Overlap(mount.Source, path));

    private bool IsConnected(NodeId node) => _book.Nodes.GetValueOrDefault(node) is { AwaySince: null };

    private string NameOf(NodeId node) => _book.Nodes[node].Inventory.Name;
}
