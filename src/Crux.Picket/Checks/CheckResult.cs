namespace Crux.Picket.Checks;

/// <summary>What the checks of one process have shown so far.</summary>
/// <param name="HasPassed">Whether any check has passed.</param>
/// <param name="Failures">Failed checks since the last that passed.</param>
/// <param name="Reason">Why the last check failed.</param>
internal sealed record CheckResult(bool HasPassed = false, int Failures = 0, string Reason = "")
{
    /// <summary>So many failures in a row make a serving instance unhealthy.</summary>
    public const int FailuresToUnhealthy = 2;

    /// <summary>An image's check may name another number than <see cref="FailuresToUnhealthy"/>.</summary>
    public int MaxFailures { get; init; } = FailuresToUnhealthy;

    /// <summary>Whether the present check takes unusually long.</summary>
    public bool IsLate { get; init; }

    public bool IsHealthy => HasPassed && Failures < MaxFailures;

    /// <summary>Whether it may be about to turn unhealthy.</summary>
    public bool IsSuspect => IsLate || Failures > 0;

    /// <param name="problem">Null if the check passed.</param>
    public CheckResult After(string? problem) =>
        problem is null
            ? this with
            {
                HasPassed = true,
                Failures = 0,
                Reason = "",
            }
            : this with
            {
                Failures = Math.Min(Failures + 1, MaxFailures),
                Reason = problem,
            };
}
