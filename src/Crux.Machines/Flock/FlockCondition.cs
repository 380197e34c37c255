using Crux.Machines.Flock.Detection;

namespace Crux.Machines.Flock;

/// <summary>What ails a node that may be a member all the same.</summary>
/// <param name="Lags">It has warned that it can't keep up, and is not back at its full pace.</param>
/// <param name="Stalls">Those of the last <see cref="Memory"/>, oldest first; none of its first three seconds, in which a process compiles itself.</param>
/// <param name="BeatsLost">The part of the last hundred or so beats for it that did not arrive, 0 to 1; 0 until there have been 64.</param>
/// <param name="Doubted">How often within a minute others said that they doubt it; what they say within a second counts once.</param>
/// <param name="Outage">The last outage of a link to it within <see cref="LinkOutage.Memory"/>, if there was one.</param>
public sealed record FlockCondition(bool Lags, IReadOnlyList<Stall> Stalls, double BeatsLost, int Doubted, LinkOutage? Outage = null)
{
    /// <summary>For so long a stall is told of.</summary>
    public static readonly TimeSpan Memory = TimeSpan.FromMinutes(2);

    /// <summary>Nothing does.</summary>
    public static FlockCondition Well { get; } = new(false, [], 0, 0);
}
