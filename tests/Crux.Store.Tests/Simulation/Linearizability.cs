namespace Crux.Store.Tests.Simulation;

/// <summary>Searches for an order of the calls that respects real time and that a single register would allow (Wing and Gong, with memoization).</summary>
internal static class Linearizability
{
    /// <summary>Linearizability is local, so each key is checked alone.</summary>
    public static bool Holds(IEnumerable<Operation> history) =>
        history.GroupBy(call => call.Key).All(calls => HoldsForKey([.. calls.OrderBy(call => call.Start)]));

    private static bool HoldsForKey(List<Operation> calls)
    {
        var seen = new HashSet<(string, string?, long)>();
        var open = new Stack<(string Done, string? Value, long Revision)>([(new string('0', calls.Count), null, 0)]);
        while (open.TryPop(out var state))
        {
            var first = state.Done.IndexOf('0', StringComparison.Ordinal);
            if (first < 0)
                return true;
            // A call can be next only if it started before every remaining call ended.
            var earliestEnd = long.MaxValue;
            for (var i = first; i < calls.Count && calls[i].Start < earliestEnd; i++)
            {
                if (state.Done[i] == '1')
                    continue;
                earliestEnd = Math.Min(earliestEnd, calls[i].End);
                if (Step(calls[i], state.Value, state.Revision) is not var (value, revision))
                    continue;
                var next = (string.Concat(state.Done.AsSpan(0, i), "1", state.Done.AsSpan(i + 1)), value, revision);
                if (seen.Add(next))
                    open.Push(next);
            }
        }
        return false;
    }

    private static (string?, long)? Step(Operation call, string? value, long revision)
    {
        if (!call.IsWrite)
            return call.Value == value && call.Revision == revision ? (value, revision) : null;
        if (call.Succeeded != ((call.IfRevision ?? revision) == revision))
            return null;
        if (!call.Succeeded)
            return (value, revision);
        return call.Revision > revision ? (call.Value, call.Value is null ? 0 : call.Revision) : null;
    }
}
