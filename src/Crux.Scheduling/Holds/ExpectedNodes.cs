using System.Text;
using Crux.Contracts.Info;
using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Scheduling.Nodes;
using Google.Protobuf;

namespace Crux.Scheduling.Holds;

/// <summary>
/// Which nodes proctor expects, and which of them are absent. A node is expected from its first report until it is forgotten,
/// or until a new node has taken its name.
/// </summary>
internal sealed class ExpectedNodes
{
    public const uint Version = 1;

    /// <summary>
    /// Outside a hold, a lost node counts as missing for this long. Failures that lie further apart never add up to a hold.
    /// </summary>
    private static readonly TimeSpan MissingFor = TimeSpan.FromMinutes(1);

    private readonly SortedDictionary<NodeId, Absence> _absent = [];
    private readonly HashSet<NodeId> _namesakes = [];
    private IntentSnapshot _intent = new();
    private bool _isChanged = true;

    /// <summary>The same list until something in it changes.</summary>
    public IReadOnlyList<Absence> Absent { get; private set; } = [];

    /// <summary>The absent nodes that a hold would wait for: they may have had work, and nobody has given up on them.</summary>
    public IReadOnlyList<Absence> Awaited { get; private set; } = [];

    /// <summary>What group info has yet to take.</summary>
    public IReadOnlyList<InfoWrite> Writes { get; private set; } = [];

    /// <summary>The moves of drains from gone nodes to their successors, which group info has yet to take.</summary>
    public IReadOnlyList<InfoTransaction> DrainMoves { get; private set; } = [];

    /// <summary>The successors that count as drained until then.</summary>
    public IReadOnlySet<NodeId> Draining { get; private set; } = new HashSet<NodeId>();

    /// <summary>When <see cref="GiveUpOverdue"/> has something to do.</summary>
    public Instant Due => Awaited.Count == 0 ? Instant.Never : Awaited.Min(it => it.Since) + MissingFor;

    /// <summary>Call it when a node has come, or has a new name or release, or another <see cref="NodeRecord.IsNeeded"/>.</summary>
    public void Review() => _isChanged = true;

    public void Lose(NodeRecord node, Instant now)
    {
        var lists = node
            .Instances.Values.Where(it => !it.HasExited)
            .Select(it => (it.Assignment ?? it.Origin)?.List)
            .OfType<string>();
        var record = new ExpectedNode(RecordOf(node)) { ListsKnown = true };
        record.Lists.AddRange(lists.Distinct().Order(StringComparer.Ordinal));
        _absent[node.Id] = new Absence(node.Id, record, now, _intent.Nodes.ContainsKey(node.Id))
        {
            SilentSince = node.AwaySince ?? now,
        };
        _isChanged = true;
    }

    /// <summary>Marks the absent nodes among these, which have said goodbye.</summary>
    public void NoteShutdowns(IEnumerable<NodeId> nodes)
    {
        foreach (var node in nodes)
        {
            if (_absent.GetValueOrDefault(node) is not { Record.ShutDown: false } absence)
                continue;
            _absent[node] = absence with { Record = new(absence.Record) { ShutDown = true } };
            _isChanged = true;
        }
    }

    public void GiveUpOverdue(Instant now) => GiveUp(Awaited.Where(it => now >= it.Since + MissingFor));

    public void GiveUp(IEnumerable<Absence> nodes)
    {
        foreach (var absence in nodes)
        {
            _absent[absence.Node] = _absent[absence.Node] with { Record = new(absence.Record) { GivenUp = true } };
            _isChanged = true;
        }
    }

    public void Update(IntentSnapshot intent, NodeBook book, Instant now)
    {
        _isChanged |=
            intent.Nodes != _intent.Nodes
            || intent.Drains != _intent.Drains
            || intent.Lists.IsEmpty != _intent.Lists.IsEmpty;
        _intent = intent;
        if (!_isChanged)
            return;
        _isChanged = false;

        foreach (var absence in _absent.Values.ToList())
        {
            var isStored = intent.Nodes.ContainsKey(absence.Node);
            if (book.Nodes.ContainsKey(absence.Node) || (!isStored && (absence.WasStored || intent.Lists.IsEmpty)))
                _absent.Remove(absence.Node);
            else if (isStored && !absence.WasStored)
                _absent[absence.Node] = absence with { WasStored = true };
        }
        foreach (
            var (id, stored) in intent.Nodes.Where(it =>
                !book.Nodes.ContainsKey(it.Key) && !_absent.ContainsKey(it.Key)
            )
        )
        {
            var isUnheard = stored.Unheard || (!stored.GivenUp && intent.IsRestored(IntentKeys.Nodes + id));
            _absent[id] = new Absence(id, new(stored) { Unheard = isUnheard }, now, WasStored: true);
        }

        var successors = new Successors(book.Nodes, HadNamesake);
        _namesakes.IntersectWith(book.Nodes.Keys);
        _namesakes.UnionWith(successors.ListNamesakes());
        // A node that is unheard since a restore may have had volumes that no binding names. Only an operator may give those up.
        var replaced = _absent
            .Values.Where(it => !it.Record.Unheard && successors.Find(it.Node, it.Record.Name) is not null)
            .ToList();
        replaced.ForEach(it => _absent.Remove(it.Node));
        MoveDrains(successors);

        Absent = Absent.SequenceEqual(_absent.Values) ? Absent : [.. _absent.Values];
        Awaited =
        [
            .. Absent.Where(it =>
                it.Record is { GivenUp: false } and not { ListsKnown: true, Lists.Count: 0 } && !IsDrained(it)
            ),
        ];
        Writes = intent.Lists.IsEmpty ? [] : [.. FindWrites(book)];
        Writes =
        [
            .. Writes,
            .. replaced
                .Where(it => intent.Nodes.ContainsKey(it.Node))
                .Select(it => new InfoWrite(IntentKeys.Nodes + it.Node, null)),
        ];

        bool IsDrained(Absence absence) => intent.Drains.ContainsKey(absence.Node);
    }

    private bool HadNamesake(NodeId node) => _namesakes.Contains(node) || Successors.HadNamesake(_intent, node);

    private ExpectedNode RecordOf(NodeRecord node) =>
        new()
        {
            Version = Version,
            Name = node.Inventory.Name,
            HadNamesake = HadNamesake(node.Id),
            Needed = node.IsNeeded,
        };

    private void MoveDrains(Successors successors)
    {
        List<InfoTransaction> moves = [];
        HashSet<NodeId> draining = [];
        foreach (var (gone, name) in _intent.Drains)
        {
            if (successors.Find(gone, name) is not { } successor)
                continue;
            var key = IntentKeys.Drains + gone;
            List<InfoWrite> writes = [new(key, null)];
            // A successor that already has work keeps it.
            if (!successor.Assigned.Any() && draining.Add(successor.Id))
                writes.Add(new(IntentKeys.Drains + successor.Id, Encoding.UTF8.GetBytes(name)));
            moves.Add(new([new(key, _intent.RevisionOf(key))], writes));
        }
        DrainMoves = moves;
        Draining = draining;
    }

    private IEnumerable<InfoWrite> FindWrites(NodeBook book)
    {
        var present = book.Nodes.Values.Select(node => (node.Id, Record: RecordOf(node)));
        foreach (var (id, record) in present.Concat(Absent.Select(it => (it.Node, it.Record))))
        {
            var key = IntentKeys.Nodes + id;
            var stored = _intent.Nodes.GetValueOrDefault(id);
            // A restored record is written again, so that the next proctor knows that the node has been heard.
            if (stored is null or { Version: <= Version } && (!record.Equals(stored) || _intent.IsRestored(key)))
                yield return new(key, record.ToByteArray());
        }
    }
}
