using Crux.Scheduling;

namespace Crux.Operations.Services;

/// <summary>How often a command that waits looks at proctor's state.</summary>
public static class LookPace
{
    public static readonly TimeSpan Shortest = TimeSpan.FromMilliseconds(150);

    /// <summary>No pause is longer, so that the end of a wait is seen soon.</summary>
    public static readonly TimeSpan Longest = TimeSpan.FromSeconds(5);

    /// <summary>The pause is so many times the look, so that one command takes at most a tenth of a core on the leader.</summary>
    private const int PauseFactor = 9;

    /// <summary>Early in a wait the pause is this part of the time so far, so that quick work is not mostly a pause.</summary>
    private const int EarlyDivisor = 10;

    private static readonly TimeSpan First = TimeSpan.FromMilliseconds(5);

    /// <param name="waited">How long the command has waited so far.</param>
    /// <param name="took">How long the look at <paramref name="state"/> took.</param>
    public static TimeSpan PauseAfter(TimeSpan waited, TimeSpan took, PlacementState state)
    {
        // A small answer is cheap. If it took long, then because of the network or an election.
        if (!SummaryText.IsAbridged(state) && state.Services.Count + state.Absent.Count <= SummaryText.MaxInstances)
            return TimeSpan.FromTicks(Math.Clamp(waited.Ticks / EarlyDivisor, First.Ticks, Shortest.Ticks));
        return TimeSpan.FromTicks(Math.Clamp(took.Ticks * PauseFactor, Shortest.Ticks, Longest.Ticks));
    }
}
