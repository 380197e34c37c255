namespace Crux.Services.Operator;

/// <summary>What <c>crux status</c> says of a node's part in its flock, for the systems that report it unasked.</summary>
public static class StandingReport
{
    /// <summary>Why no leader is elected; null if one is, or is about to be.</summary>
    public static Finding? FindNoLeader(FlockStanding standing) => VoterShortage.Of(standing);

    /// <summary>The warnings about the node itself.</summary>
    public static IEnumerable<string> ListWarnings(FlockStanding standing, GroupSnapshot view) =>
        StandingShape.Warnings(standing, view);
}
