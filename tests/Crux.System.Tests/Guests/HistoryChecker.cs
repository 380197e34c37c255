namespace Crux.System.Tests.Guests;

/// <summary>Finds what must never be in a history. Each finding is one sentence. It does no IO.</summary>
internal static class HistoryChecker
{
    /// <summary>Checks the writes and reads of one log against each other, and against what it holds in the end.</summary>
    /// <param name="stored">The id at each position, read after the last of the operations.</param>
    public static List<string> CheckLog(IReadOnlyList<Operation> operations, IReadOnlyDictionary<long, string> stored)
    {
        var writes = operations.Where(it => it.IsWrite).ToList();
        var lost =
            from write in writes
            where stored.GetValueOrDefault(write.Position) != write.Id
            select $"Lost: node{write.Node} acknowledged {write.Id} at position {write.Position}, at {write.End:0.000}.";
        var doubled =
            from write in writes
            group write by write.Position into same
            where same.Count() > 1
            select $"Two writers: position {same.Key} was acknowledged by {string.Join(" and ", same.Select(it => $"node{it.Node}"))}.";
        return [.. lost, .. doubled, .. FindStale(operations)];
    }

    /// <summary>Finds a run of an exclusive service that was heard after a later run had begun.</summary>
    /// <param name="beacons">In the order of their arrival. The id names the run.</param>
    public static List<string> CheckExclusive(IEnumerable<Operation> beacons)
    {
        List<string> runs = [];
        List<Operation> late = [];
        foreach (var beacon in beacons)
        {
            if (!runs.Contains(beacon.Id))
                runs.Add(beacon.Id);
            else if (runs[^1] != beacon.Id)
                late.Add(beacon);
        }
        return
        [
            .. late.DistinctBy(it => it.Id)
                .Select(it =>
                    $"Two at once: the run on node{it.Node} went on beside its successor, at {it.End:0.000}."
                ),
        ];
    }

    // An operation must see each write that was acknowledged before it began.
    private static IEnumerable<string> FindStale(IReadOnlyList<Operation> operations)
    {
        var ended = new Queue<Operation>(operations.Where(it => it.IsWrite).OrderBy(it => it.End));
        Operation? highest = null;
        foreach (var operation in operations.OrderBy(it => it.Start))
        {
            while (ended.TryPeek(out var write) && write.End < operation.Start)
                highest = ended.Dequeue().Position > (highest?.Position ?? 0) ? write : highest;
            if (operation.Position < highest?.Position)
                yield return $"Stale {operation.Kind}: node{operation.Node} answered with position {operation.Position} at "
                    + $"{operation.End:0.000}, after node{highest.Node} had acknowledged {highest.Position}.";
        }
    }
}
