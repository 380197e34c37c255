using Crux.Scheduling;

namespace Crux.Cli.Placement;

/// <summary>How often a command that waits looks at proctor's state.</summary>
internal static class LookPace
{
    public static readonly TimeSpan Shortest = TimeSpan.FromMilliseconds(150);

    /// <summary>No pause is longer, so that the end of a wait is seen soon.</summary>
    public static readonly TimeSpan Longest = TimeSpan.FromSeconds(5);

    /// <summary>The pause is so many times the look, so that one command takes at most a tenth of a core on the leader.</summary>
    private const int PauseFactor = 9;

    /// <param name="took">How long the look at <paramref name="state"/> took.</param>
    public static TimeSpan PauseAfter(TimeSpan took, PlacementState state)
    {
        // A small answer is cheap. If it took long, then because of the network or an election.
        if (!SummaryText.IsAbridged(state) && state.Services.Count + state.Absent.Count <= SummaryText.MaxInstances)
            return Shortest;
        return TimeSpan.FromTicks(Math.Clamp(took.Ticks * PauseFactor, Shortest.Ticks, Longest.Ticks));
    }
}
