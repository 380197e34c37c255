namespace Crux.Store.Keepers;

/// <summary>The nodes that are not offered a replica for a while. A node's pause ends early when it restarts.</summary>
/// <remarks>It has at most one entry for each incarnation of a member, and drops it when the pause ends.</remarks>
internal sealed class CandidatePauses
{
    /// <summary>For a node whose learner was given up. It is long, so that the other candidates get their turn first.</summary>
    public static readonly TimeSpan AfterGivingUp = TimeSpan.FromMinutes(10);

    private readonly Dictionary<(NodeId, uint Incarnation), Instant> _until = [];

    public void Pause(Member member, Instant until) => _until[(member.Id, member.Incarnation)] = until;

    /// <summary>The members that are not paused.</summary>
    public List<Member> Filter(IEnumerable<Member> members, Instant now)
    {
        foreach (var expired in _until.Where(pair => pair.Value <= now).ToList())
            _until.Remove(expired.Key);
        return [.. members.Where(member => !_until.ContainsKey((member.Id, member.Incarnation)))];
    }
}
