using Crux.Scheduling.Nodes;

namespace Crux.Scheduling.Healing;

/// <summary>
/// Decides when an instance that keeps crashing is tried on another node. The first moves come at once, later ones after growing pauses,
/// and then none. So a program that fails everywhere comes to rest.
/// </summary>
internal sealed class CrashWatch
{
    private const int QuickMoves = 2,
        MaxMoves = 8;

    /// <summary>If most instances crash, on so many nodes, the cause is unlikely to be the nodes.</summary>
    private const int WidespreadNodes = 3;

    private const int MaxNotes = 5;

    private static readonly TimeSpan FirstPause = TimeSpan.FromMinutes(2);

    /// <summary>How long a node is avoided after the service last crashed there.</summary>
    private static readonly TimeSpan Memory = TimeSpan.FromHours(1);

    private readonly Dictionary<string, CrashCount> _counts = [];
    private readonly SortedDictionary<NodeId, Failure> _failures = [];

    /// <summary>For each index, the nodes on which it has kept crashing since it was last stable.</summary>
    private readonly Dictionary<int, HashSet<NodeId>> _tried = [];

    public bool IsEmpty => _counts.Count + _failures.Count + _tried.Count == 0;

    /// <param name="instances">Those of the present version.</param>
    /// <param name="whyStay">Why none of them may move now, as a clause; null if they may.</param>
    public ServiceHealth Look(
        string service,
        IReadOnlyList<PlacedInstance> instances,
        string? whyStay,
        NodeBook book,
        Instant now
    )
    {
        Count(instances, now);
        var crashing = instances
            .Where(it => _counts.GetValueOrDefault(it.Assignment.Id)?.CrashingSince is not null)
            .ToList();
        // One that serves at the moment may have recovered, and is never stopped.
        var down = crashing.FindAll(it => !it.IsServing && it.Report is not null);
        foreach (var instance in down)
            Remember(instance, book, now);

        var isWidespread =
            2 * crashing.Count > instances.Count && crashing.DistinctBy(it => it.Node).Count() >= WidespreadNodes;
        var moves = down.ConvertAll(it =>
            (Instance: it, At: WhyStays(it) is null ? MoveTimeOf(it, isWidespread) : Instant.Never)
        );
        var dues = moves
            .Select(move => move.At)
            .Concat(_counts.Values.Select(it => it.Due))
            .Concat(_failures.Values.Select(it => it.Until));
        var left = _failures.Where(it =>
            !instances.Any(instance => instance.Node == it.Key && instance.Assignment.Index == it.Value.Index)
        );
        var notes = moves
            .Select(move => DescribeCrashing(service, move.Instance, WhyStays(move.Instance) ?? WhyWait(move.At, now)))
            .Concat(
                left.Select(it =>
                    $"{service}.{it.Value.Index} has left {it.Value.Node}, where it kept crashing: {it.Value.LastExit}."
                )
            );
        return new ServiceHealth
        {
            Crashing = crashing.Select(it => it.Assignment.Id).ToHashSet(),
            Moving = moves.Where(move => move.At <= now).Select(move => move.Instance.Slot).ToHashSet(),
            Avoided = _failures.Keys.Concat(_tried.Values.SelectMany(nodes => nodes)).ToHashSet(),
            Notes = [.. notes.Take(MaxNotes)],
            Due = dues.Where(due => due > now).Append(Instant.Never).Min(),
        };

        string? WhyStays(PlacedInstance instance) => whyStay ?? FindTie(instance);
    }

    /// <summary>Why this one instance does not move to get away from a crash, as a clause; null if it may.</summary>
    public static string? FindTie(PlacedInstance instance) =>
        instance.Report?.Status.HasOwnFiles is true
            ? "its container has written files, which a move would discard. 'crux restart' replaces it with a new one"
            : null;

    private static string WhyWait(Instant moveAt, Instant now) =>
        moveAt <= now ? "no other node can take it, or it has crashed on those too"
        : moveAt == Instant.Never ? $"it has crashed on {MaxMoves + 1} nodes"
        : "it crashes on other nodes too. After a pause it is tried on one more";

    private string DescribeCrashing(string service, PlacedInstance instance, string whyStay) =>
        $"{service}.{instance.Assignment.Index} keeps crashing on {_failures[instance.Node].Node}. It stays there, because {whyStay}.";

    private void Count(IReadOnlyList<PlacedInstance> instances, Instant now)
    {
        var present = instances.Select(it => it.Assignment.Id).ToHashSet();
        foreach (var id in _counts.Keys.Where(id => !present.Contains(id)).ToList())
            _counts.Remove(id);
        foreach (var instance in instances)
        {
            var isOfInterest = CrashCount.Of(instance) > 0 || _tried.ContainsKey(instance.Assignment.Index);
            if (!_counts.TryGetValue(instance.Assignment.Id, out var count) && isOfInterest)
                _counts[instance.Assignment.Id] = count = new CrashCount(instance);
            count?.Observe(instance, now);
            if (count is not { IsStable: true })
                continue;
            _tried.Remove(instance.Assignment.Index);
            // A failure of another index there may have a cause of its own, such as a port.
            if (_failures.GetValueOrDefault(instance.Node)?.Index == instance.Assignment.Index)
                _failures.Remove(instance.Node);
        }
        foreach (var node in _failures.Where(it => now >= it.Value.Until).Select(it => it.Key).ToList())
            _failures.Remove(node);
        var indexes = instances.Select(it => it.Assignment.Index).ToHashSet();
        foreach (var index in _tried.Keys.Where(index => _failures.Count == 0 && !indexes.Contains(index)).ToList())
            _tried.Remove(index);
    }

    private void Remember(PlacedInstance instance, NodeBook book, Instant now)
    {
        var index = instance.Assignment.Index;
        _failures[instance.Node] = new Failure(
            index,
            book.Nodes[instance.Node].Inventory.Name,
            instance.Report!.Status.LastExit,
            now + Memory
        );
        _tried.TryAdd(index, []);
        _tried[index].Add(instance.Node);
    }

    private Instant MoveTimeOf(PlacedInstance instance, bool isWidespread)
    {
        var moves = _tried[instance.Assignment.Index].Count - 1;
        var since = _counts[instance.Assignment.Id].CrashingSince!.Value;
        return moves >= MaxMoves ? Instant.Never
            : moves < QuickMoves && !isWidespread ? since
            : since + (FirstPause * (1 << Math.Max(0, moves - QuickMoves)));
    }

    private sealed record Failure(int Index, string Node, string LastExit, Instant Until);
}
