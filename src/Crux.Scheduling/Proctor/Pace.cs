namespace Crux.Scheduling.Proctor;

/// <summary>
/// How long proctor waits before it repeats work whose cost grows with the flock. What happens meanwhile is then handled in one go.
/// Each wait is a few times the cost of the work, and there is none in a small flock.
/// </summary>
internal static class Pace
{
    private const int MinNodesToSkipPlans = 100;

    /// <summary>A shorter wait would batch nothing, because the driver waits as long between two steps.</summary>
    private static readonly TimeSpan Shortest = TimeSpan.FromMilliseconds(20);

    /// <summary>Well below the time after the last node's arrival at which a new proctor begins to act.</summary>
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(2);

    /// <summary>Far below the deadline of a rollout.</summary>
    private static readonly TimeSpan LongestAfterProgress = TimeSpan.FromSeconds(8);

    /// <summary>When reports may have a service planned again. Each of its nodes reports, and each plan reads all of its instances.</summary>
    public static Instant AfterPlan(Instant now, int instances, int nodes) =>
        After(now, TimeSpan.FromMicroseconds(200) * instances * Math.Min(instances, nodes));

    /// <summary>The same during a rollout, where every wave waits for several plans in turn.</summary>
    public static Instant AfterPlanInRollout(Instant now, int instances) =>
        After(now, TimeSpan.FromMicroseconds(300) * instances);

    /// <summary>When a service is planned of which some instances have started well, and others are still starting.</summary>
    /// <param name="coming">The instances of all services that are starting.</param>
    public static Instant AfterProgress(Instant now, int coming) =>
        After(now, TimeSpan.FromMicroseconds(200) * coming, LongestAfterProgress);

    /// <summary>The same as <see cref="AfterPlan"/> while proctor only waits for the nodes, and its plans are merely shown.</summary>
    /// <param name="nodes">All that it knows or expects. A plan for the few that have come would place the instances of all the others.</param>
    public static Instant AfterPlanAtStart(Instant now, int nodes) =>
        nodes < MinNodesToSkipPlans ? Instant.Zero : now + (TimeSpan.FromMilliseconds(40) * nodes);

    /// <summary>When further nodes may be added or removed. That makes a new table of all reservations.</summary>
    public static Instant AfterNodeChange(Instant now, int nodes) => After(now, TimeSpan.FromMicroseconds(400) * nodes);

    /// <summary>When the next shares may be sent. Each costs a node a write to its disk.</summary>
    public static Instant AfterShares(Instant now, int shares) => After(now, TimeSpan.FromMicroseconds(400) * shares);

    private static Instant After(Instant now, TimeSpan wait) => After(now, wait, Longest);

    private static Instant After(Instant now, TimeSpan wait, TimeSpan longest) =>
        wait < Shortest ? Instant.Zero : now + (wait < longest ? wait : longest);
}
