using Crux.Contracts.Info;
using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Khan.Planning;
using Crux.Scheduling.Holds;
using Crux.Scheduling.Nodes;
using Crux.Scheduling.Replication;
using Google.Protobuf;

namespace Crux.Scheduling.Volumes;

/// <summary>
/// Which node each volume of one service is bound to, at one step of proctor.
/// An instance starts only after its binding is stored, so no later proctor gives it an empty volume elsewhere.
/// </summary>
public sealed class VolumeBook
{
    public const uint Version = 1;

    private readonly string _service;
    private readonly IntentSnapshot _intent;
    private readonly NodeBook _book;
    private readonly IReadOnlyList<Absence> _absent;
    private readonly Dictionary<VolumeId, VolumeBinding> _bindings = [];
    private readonly Dictionary<(VolumeId Id, NodeId Node), string> _paths = [];
    private readonly ILookup<VolumeId, NodeId> _copies;
    private readonly Dictionary<int, (NodeId Node, string Name, string Rule)> _homes = [];
    private readonly HashSet<(VolumeId Id, NodeId Node)> _wanted = [];
    private readonly Dictionary<int, ReplicatedFolder> _replicated = [];

    public VolumeBook(string service, IntentSnapshot intent, NodeBook book, IReadOnlyList<Absence> absent)
    {
        _service = service;
        _intent = intent;
        _book = book;
        _absent = absent;
        foreach (var id in intent.VolumeIds.GetValueOrDefault(service, []))
            _bindings[Parse(id)] = intent.Volumes[id];
        foreach (var (id, node, path) in book.VolumesOf(service))
            _paths[(Parse(id), node)] = path;
        Moves = new MoveBook(service, intent, book, _bindings.Keys);
        _copies = _paths.Keys.ToLookup(it => it.Id, it => it.Node);

        // The nodes of the copies decide which is the primary, and the bindings follow.
        foreach (var owner in intent.ReplicaOwners.GetValueOrDefault(service, []))
        {
            if (ReplicatedFolder.Find(owner, intent, book) is { Set.Version: ReplicaSets.Version } folder)
                _replicated[MoveRecords.ParseOwner(owner)!.Value.Index] = folder;
        }
        foreach (var id in _bindings.Keys.Concat(_copies.Select(it => it.Key)))
        {
            if (_replicated.GetValueOrDefault(id.Index) is { } folder)
                AddHome(id, folder.Home, folder.NameOf(folder.Home));
        }
        foreach (var (id, binding) in _bindings)
        {
            // A binding from a backup may be older than the volume's last move. The instance that uses a copy knows better.
            var user = IsConfirmed(id) ? null : FindUser(id);
            AddHome(id, user ?? NodeOf(binding), user is { } node ? NameOf(node) : NameOf(binding, book));
        }
        // A volume without a binding, as after a restore, is adopted.
        foreach (var copies in _copies)
        {
            var node = FindUser(copies.Key) ?? copies.First();
            AddHome(copies.Key, node, NameOf(node));
        }

        static VolumeId Parse(string text) => VolumeId.TryParse(text, out var id) ? id : default;

        void AddHome(VolumeId id, NodeId node, string name) =>
            _homes.TryAdd(id.Index, (node, name, $"the volume {id} binds it to {name}"));
    }

    public MoveBook Moves { get; }

    /// <summary>In a cutover the plan has the index on its new node already, so that it holds its room there.</summary>
    public IReadOnlyList<(Slot Slot, string Rule)> Bound =>
        [
            .. _homes.Select(it =>
                Moves.FindCutover(it.Key) is { } move
                    ? (
                        new Slot(_service, it.Key, MoveRecords.NodeOf(move.ToId)),
                        $"the volumes of {_service}.{it.Key} are moving to {move.To}"
                    )
                    : (new Slot(_service, it.Key, it.Value.Node), it.Value.Rule)
            ),
        ];

    /// <summary>Where the instances that a move has stopped must start again, whether or not the plan has a place for them.</summary>
    public IEnumerable<Slot> Interrupted =>
        from it in Moves.Records
        where
            it.Value
                is { Version: MoveRecords.Version, WasRunning: true, Phase: MovePhase.Starting or MovePhase.Undoing }
        select new Slot(_service, it.Key, _homes[it.Key].Node);

    /// <summary>The same for copies that have become the primary on a draining node.</summary>
    public IEnumerable<Slot> Stranded =>
        from it in _replicated
        where _homes.ContainsKey(it.Key) && _intent.Drains.ContainsKey(it.Value.Home)
        select new Slot(_service, it.Key, it.Value.Home);

    /// <summary>By volume, the assignments that may have a process with it. Those that are being stopped are included.</summary>
    private ILookup<VolumeId, (NodeId Node, Assignment Assignment)> Live =>
        field ??= (
            from record in _book.UsersOf(_service)
            let assignment = record.Assignment ?? (record.HasExited ? null : record.Origin)
            from id in assignment?.VolumeIds ?? []
            select (Id: id, User: (record.Node, assignment))
        ).ToLookup(it => it.Id, it => it.User);

    /// <summary>Changes whenever something does that the users of its named volumes may wait for.</summary>
    public string Fingerprint =>
        string.Join(
            ' ',
            [
                .. _bindings.Keys.Select(id => $"{id}={_intent.RevisionOf(IntentKeys.Volumes + id)}"),
                .. _bindings.Values.Select(binding => $"{IsConnected(NodeOf(binding))}"),
                .. _paths.Keys.Select(it => $"{it}{IsConnected(it.Node)}"),
                .. Moves.Records.Keys.Select(index => $"{_intent.RevisionOf(IntentKeys.Moves + Moves.OwnerOf(index))}"),
                .. _book.SealsOf(_service).Select(it => $"{it}"),
                .. _book.IncomingOf(_service).Select(it => $"{it.Node}{it.Index}{it.Copy.Stage}"),
                .. _replicated.Values.Select(it => $"{it.Home}{it.Secondary}{ReplicaText.FindOutage(it)}"),
                .. _replicated.Values.Select(it => $"{it.Set.WantedPrimary.ToBase64()}{it.IsConnected(it.Secondary)}"),
            ]
        );

    /// <summary>A binding that can't be read is on no known node, so its instance does not start.</summary>
    public static NodeId NodeOf(VolumeBinding binding) =>
        binding is { Version: Version, NodeId.Length: NodeId.SizeBytes } ? NodeId.Read(binding.NodeId.Span) : default;

    /// <summary>Whether an instance runs on a copy that is no longer its volume. It must stop, or two copies would be live.</summary>
    public bool IsOnOrphan(PlacedInstance instance) =>
        instance.Assignment.Volumes.Count > 0 && !IsHome(instance.Assignment.Index, instance.Node);

    /// <summary>Where the volumes in a folder are, or will be after the cutover that is under way; null if they have no node.</summary>
    public (NodeId Node, string Name)? FindHome(int index) =>
        Moves.FindCutover(index) is { } move ? (MoveRecords.NodeOf(move.ToId), move.To)
        : _homes.TryGetValue(index, out var home) ? (home.Node, home.Name)
        : null;

    public bool IsHome(int index, NodeId node) => !_homes.TryGetValue(index, out var home) || home.Node == node;

    /// <summary>Whether a folder may hold data, so that its node is no longer a matter of choice.</summary>
    public bool MayHaveData(int index) =>
        _copies.Any(it => it.Key.Index == index)
        || _bindings.Any(it =>
            it.Key.Index == index && (it.Value.Created || !IsConnected(NodeOf(it.Value)) || Live.Contains(it.Key))
        );

    /// <summary>Null if a folder has one copy.</summary>
    public ReplicatedFolder? FindReplicated(int index) => _replicated.GetValueOrDefault(index);

    /// <summary>Whether it is known which node has the data of a folder, and all its bindings name that.</summary>
    public bool IsSettled(int index) =>
        _bindings
            .Where(it => it.Key.Index == index)
            .All(it => FindDoubt(it.Key) is null && IsHome(index, NodeOf(it.Value)));

    public bool IsBound(VolumeId id) => _bindings.ContainsKey(id);

    /// <summary>Has a named volume bound to a node, unless it has one.</summary>
    public void Want(VolumeId id, NodeId node) => _wanted.Add((id, node));

    /// <summary>What an instance with a named volume waits for; null if it may start.</summary>
    public string? FindWait(VolumeId id, NodeId node) =>
        FindDoubt(id) ?? Moves.FindObstacle(id.Index, node) ?? FindObstacle(id, node);

    /// <summary>Asks for the volumes of an instance. Returns what it waits for; null if it may start.</summary>
    public string? Claim(Slot slot, ListedService service)
    {
        var ids = service
            .Statement.Program.Volumes.Select(volume => new VolumeId(slot.Service, slot.Index, volume.Name))
            .ToList();
        var moving = ids.Count > 0 ? Moves.FindObstacle(slot.Index, slot.Node) : null;
        if (Moves.FindCutover(slot.Index) is not null)
            return moving;
        _wanted.UnionWith(ids.Select(id => (id, slot.Node)));
        return ids.Select(id => FindDoubt(id) ?? moving ?? FindObstacle(id, slot.Node))
            .FirstOrDefault(obstacle => obstacle is not null);
    }

    /// <summary>The changes to the bindings, after all claims of the step.</summary>
    public IEnumerable<InfoWrite> Writes()
    {
        var followers = _bindings.Where(it => LagsBehindFailover(it.Key, it.Value)).ToDictionary();
        foreach (var (id, binding) in followers)
        {
            var home = _replicated[id.Index].Home;
            var moved = new VolumeBinding(binding) { NodeId = BytesOf(home), Node = NameOf(home) };
            yield return new(IntentKeys.Volumes + id, moved.ToByteArray());
        }
        var atHome = _paths
            .Keys.Concat(_wanted)
            .Where(it => !followers.ContainsKey(it.Id))
            .Where(it => IsHome(it.Id.Index, it.Node) && IsConnected(it.Node) && FindDoubt(it.Id) is null);
        foreach (var (id, node) in atHome.DistinctBy(it => it.Id))
        {
            var isCreated = _paths.ContainsKey((id, node));
            if (_bindings.TryGetValue(id, out var stored) && !(isCreated && (!stored.Created || !IsConfirmed(id))))
                continue;
            var binding = new VolumeBinding
            {
                Version = Version,
                NodeId = BytesOf(node),
                Node = NameOf(node),
                Created = isCreated,
            };
            binding.MoveId = stored is not null && NodeOf(stored) == node ? stored.MoveId : 0;
            binding.EmptiedAt = stored?.EmptiedAt ?? (isCreated ? 0 : _intent.Revision);
            binding.RestoredAt = stored?.RestoredAt ?? 0;
            binding.SnapshotUnixMs = stored?.SnapshotUnixMs ?? 0;
            yield return new(IntentKeys.Volumes + id, binding.ToByteArray());
        }
        // Its node refused the instance, or the list has changed, before there was any data.
        foreach (var (id, node) in _bindings.Where(it => !it.Value.Created).Select(it => (it.Key, NodeOf(it.Value))))
        {
            if (
                StateOf(id, node) == VolumeStates.Pending
                && !IsClosed(id)
                && IsHome(id.Index, node)
                && !_wanted.Contains((id, node))
                && !IsUsed(id, node)
            )
                yield return new(IntentKeys.Volumes + id, null);
        }
    }

    public IEnumerable<VolumeState> Describe() =>
        from it in _paths
            .Keys.Where(it => IsConnected(it.Node))
            .Union(_bindings.Select(it => (Id: it.Key, Node: FindReplicated(it.Key.Index)?.Home ?? NodeOf(it.Value))))
        let state = new VolumeState
        {
            Id = it.Id.ToString(),
            NodeId = BytesOf(it.Node),
            Node = _book.Nodes.GetValueOrDefault(it.Node)?.Inventory.Name
                ?? FindReplicated(it.Id.Index)?.NameOf(it.Node)
                ?? _bindings[it.Id].Node,
            State = StateOf(it.Id, it.Node),
            Path = IsConnected(it.Node) ? _paths.GetValueOrDefault(it, "") : "",
        }
        select Moves.Describe(state, it.Id, it.Node, IsHome(it.Id.Index, it.Node));

    private static ByteString BytesOf(NodeId node) => ByteString.CopyFrom(node.ToArray());

    private string NameOf(NodeId node) => _book.Nodes[node].Inventory.Name;

    // A plain name would point the operator to the new node, which is up and lacks the data.
    internal static string NameOf(VolumeBinding binding, NodeBook book) =>
        book.Nodes.GetValueOrDefault(NodeOf(binding)) is not { AwaySince: null }
        && book.Nodes.Values.Any(node => node.AwaySince is null && node.Inventory.Name == binding.Node)
            ? $"an earlier node called {binding.Node} (see 'crux volume ls')"
            : binding.Node;

    private bool IsConnected(NodeId node) => _book.Nodes.GetValueOrDefault(node) is { AwaySince: null };

    /// <summary>Whether this store wrote the binding, so that it can't be older than the data.</summary>
    private bool IsConfirmed(VolumeId id) => _bindings.ContainsKey(id) && !_intent.IsRestored(IntentKeys.Volumes + id);

    private bool LagsBehindFailover(VolumeId id, VolumeBinding binding) =>
        FindReplicated(id.Index) is { } folder && folder.Home != NodeOf(binding) && folder.IsReadyOn(folder.Home);

    // A copy that is not open lists no volumes, though it may have them.
    private bool IsClosed(VolumeId id) =>
        FindReplicated(id.Index) is { IsPlain: false, Set.Stage: not ReplicaStage.Starting } folder
        && !folder.IsReadyOn(folder.Home);

    private bool IsUsed(VolumeId id, NodeId node) => Live[id].Any(it => it.Node == node);

    /// <summary>The node of the newest instance that uses a copy; null if none does.</summary>
    private NodeId? FindUser(VolumeId id) =>
        Live[id]
            .Where(it => _paths.ContainsKey((id, it.Node)))
            .OrderByDescending(it => (it.Assignment.Epoch, it.Assignment.Serial))
            .Select(it => (NodeId?)it.Node)
            .FirstOrDefault();

    // Why it is unknown which copy has the newest data; null if it is known.
    private string? FindDoubt(VolumeId id)
    {
        if (IsConfirmed(id) || FindReplicated(id.Index) is { Set.Restored: false })
            return null;
        if (_absent.Where(it => it.Record.Unheard).Select(it => it.Record.Name).ToList() is [var first, ..] unheard)
        {
            return $"{HoldText.Names(unheard)}, not seen since the store was restored, and so perhaps holding the volume {id}. "
                + $"If a node is gone for good, run 'crux node forget {first}'";
        }
        return _copies[id].Count() > 1 && FindUser(id) is null
            ? $"a choice between the copies of the volume {id} on {HoldText.Names(_copies[id].Select(NameOf))}. "
                + $"Remove the outdated one with 'crux volume rm {id} --node NODE'"
            : null;
    }

    private string? FindObstacle(VolumeId id, NodeId node) =>
        _bindings.GetValueOrDefault(id) switch
        {
            null => $"the store to record the volume {id}",
            // Once its instance has stopped, nothing else would say which copy is the right one.
            _ when !IsConfirmed(id) && _copies[id].Any(other => other != node) && FindUser(id) is not null =>
                $"the store to record the volume {id}",
            var binding when NodeOf(binding) != node || !IsConnected(node) =>
                $"{binding.Node}, which has the volume {id}",
            // The restore of a site may be bringing it back, so this advises no removal.
            { Created: true } binding when !_paths.ContainsKey((id, node)) && _intent.StoreHold is not null =>
                $"the volume {id}, which {binding.Node} does not report yet. See 'crux volume ls'",
            { Created: true } binding when !_paths.ContainsKey((id, node)) =>
                $"the volume {id}, which {binding.Node} does not report. If 'crux volume ls' keeps showing it as missing, restore it there, "
                    + $"or run 'crux volume rm {id}' to start with an empty one",
            _ => null,
        };

    private string StateOf(VolumeId id, NodeId node)
    {
        if (!IsConnected(node))
            return VolumeStates.Unknown;
        if (!_paths.ContainsKey((id, node)))
            return _bindings[id].Created && !IsClosed(id) ? VolumeStates.Missing : VolumeStates.Pending;
        return !IsHome(id.Index, node) ? VolumeStates.Orphaned
            : IsUsed(id, node) ? VolumeStates.InUse
            : VolumeStates.Unused;
    }
}
