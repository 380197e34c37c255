using Crux.Scheduling.Services;

namespace Crux.Scheduling.Rollouts;

/// <summary>Says when the errors of a rollout's new instances may come from the interruption of a dependency.</summary>
internal sealed class Outage
{
    /// <summary>Connection pools and the counts of calls need a moment to notice that it is over.</summary>
    public static readonly TimeSpan Recovery = TimeSpan.FromSeconds(5);

    /// <summary>So long the services in between are given to pass their checks again.</summary>
    private static readonly TimeSpan MaxAftermath = TimeSpan.FromMinutes(1);

    private Instant _aftermathEnd = Instant.Zero,
        _end = Instant.Zero;

    /// <summary>Whether errors are excused now. Call it at each step.</summary>
    public bool Observe(ServiceFacts facts, Instant now)
    {
        // What ended before the first new instance has not harmed it, and must not delay its trial.
        if (!facts.Instances.Any(facts.IsNew))
            return false;
        if (facts.Order.IsInterrupted)
            _aftermathEnd = now + MaxAftermath;
        if (facts.Order.IsInterrupted || (now < _end && now < _aftermathEnd && facts.Order.IsShort))
            _end = now + Recovery;
        return now < _end;
    }
}
