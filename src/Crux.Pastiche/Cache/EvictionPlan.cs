namespace Crux.Pastiche.Cache;

/// <summary>Chooses the copies that a node evicts.</summary>
internal static class EvictionPlan
{
    /// <summary>
    /// The first copies that free <paramref name="neededBytes"/>, or all that may go if they free less. Surplus copies go before
    /// those whose loss leaves fewer than three, and within each kind the least recently used goes first.
    /// </summary>
    public static List<Candidate> Choose(IEnumerable<Candidate> candidates, long neededBytes)
    {
        var chosen = new List<Candidate>();
        foreach (
            var candidate in candidates
                .Where(it => it.OtherHolders.Count >= it.MinOtherCopies)
                .OrderByDescending(it => it.IsSurplus)
                .ThenBy(it => it.File.LastUse)
        )
        {
            if (neededBytes <= 0)
                break;
            chosen.Add(candidate);
            neededBytes -= candidate.File.SizeBytes;
        }
        return chosen;
    }

    /// <summary>A copy that is neither pinned nor in use on this node.</summary>
    /// <param name="MinOtherCopies">How many copies must remain elsewhere; at least one.</param>
    public sealed record Candidate(CachedFile File, IReadOnlyList<Holder> OtherHolders, int MinOtherCopies)
    {
        public bool IsSurplus => OtherHolders.Count >= PasticheLimits.Copies;
    }
}
