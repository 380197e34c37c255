using Crux.Scheduling.Nodes;

namespace Crux.Scheduling.Healing;

/// <summary>
/// Counts the restarts of <c>restart unhealthy</c> as <see cref="CrashWatch"/> counts crashes, and has an instance tried on another node.
/// The move takes the place of a restart that is due, so it stops nothing more, and keeps to the same rates.
/// </summary>
internal sealed class HangWatch
{
    /// <summary>An instance that hangs on one more node than this hangs everywhere, and stays.</summary>
    private const int MaxMoves = 2;

    private const int MaxNotes = 5;

    /// <summary>How long a node is avoided after an instance was to leave it.</summary>
    private static readonly TimeSpan Memory = TimeSpan.FromHours(1);

    private readonly SortedDictionary<int, Streak> _streaks = [];
    private readonly SortedDictionary<NodeId, (int Index, string Node, Instant Until)> _avoided = [];

    public bool IsEmpty => _streaks.Count + _avoided.Count == 0;

    /// <param name="health">With the restarts that are due.</param>
    public ServiceHealth Look(
        string service,
        IReadOnlyList<PlacedInstance> instances,
        bool mayMove,
        NodeBook book,
        ServiceHealth health,
        Instant now
    )
    {
        if (IsEmpty && health.Restarting.Count == 0)
            return health;
        Forget(instances.ToLookup(it => it.Assignment.Index), now);
        // Then the cause is probably something that they all use.
        var sick = instances.Where(UnhealthyWatch.IsSick).ToList();
        var isWidespread = 2 * sick.Count > instances.Count && sick.DistinctBy(it => it.Node).Count() > 1;
        var moving = health.Moving.ToHashSet();
        foreach (var instance in sick.Where(it => health.Restarting.Contains(it.Assignment.Id)))
        {
            var streak = Count(instance);
            if (!mayMove || isWidespread || streak.Restarts < CrashCount.Limit || streak.Moves >= MaxMoves)
                continue;
            moving.Add(instance.Slot);
            _avoided[instance.Node] = (
                instance.Assignment.Index,
                book.Nodes[instance.Node].Inventory.Name,
                now + Memory
            );
        }

        var notes = _avoided
            .Where(it =>
                !instances.Any(instance => instance.Node == it.Key && instance.Assignment.Index == it.Value.Index)
            )
            .Select(it =>
                $"{service}.{it.Value.Index} has left {it.Value.Node}, where restarts did not make it healthy."
            );
        var dues = _streaks.Values.Select(it => it.StableAt).Concat(_avoided.Values.Select(it => it.Until));
        return health with
        {
            Moving = moving,
            Avoided = health.Avoided.Concat(_avoided.Keys).ToHashSet(),
            Notes = [.. health.Notes, .. notes.Take(MaxNotes)],
            Due = dues.Append(health.Due).Min(),
        };
    }

    private Streak Count(PlacedInstance instance)
    {
        var streak = _streaks.GetValueOrDefault(instance.Assignment.Index)
            ?? new Streak(instance.Node, "", 0, 0, Instant.Never);
        if (streak.Node != instance.Node)
            streak = streak with { Node = instance.Node, Restarts = 0, Moves = streak.Moves + 1 };
        if (streak.Id != instance.Assignment.Id)
            streak = streak with { Id = instance.Assignment.Id, Restarts = streak.Restarts + 1 };
        return _streaks[instance.Assignment.Index] = streak;
    }

    private void Forget(ILookup<int, PlacedInstance> instances, Instant now)
    {
        foreach (var (index, streak) in _streaks.ToList())
        {
            var isWell = instances[index].Any(it => it.IsServing) || !instances.Contains(index);
            _streaks[index] = streak with
            {
                StableAt = isWell ? Instant.Min(streak.StableAt, now + CrashCount.StableTime) : Instant.Never,
            };
            if (now >= _streaks[index].StableAt)
                _streaks.Remove(index);
        }
        foreach (var node in _avoided.Where(it => now >= it.Value.Until).Select(it => it.Key).ToList())
            _avoided.Remove(node);
    }

    /// <summary>What has happened to one index since it last served for a while.</summary>
    /// <param name="Id">The last instance that was counted.</param>
    /// <param name="Restarts">On <paramref name="Node"/>.</param>
    /// <param name="Moves">How often it has changed its node.</param>
    private sealed record Streak(NodeId Node, string Id, int Restarts, int Moves, Instant StableAt);
}
