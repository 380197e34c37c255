using Crux.Contracts.Instances;

namespace Crux.Launcher.Protocol;

/// <summary>How often a check runs, and how long it may take.</summary>
public static class CheckTimes
{
    private const int DefaultPeriodMs = 5_000,
        MinPeriodMs = 50,
        MinTimeoutMs = 2_000,
        MaxTimeoutMs = 10_000;

    public static TimeSpan Period(CheckSpec check) =>
        TimeSpan.FromMilliseconds(check.PeriodMs > 0 ? Math.Max(MinPeriodMs, check.PeriodMs) : DefaultPeriodMs);

    /// <summary>The time after which Docker would call a container unhealthy whose check has never passed; zero if the check does not say.</summary>
    public static TimeSpan StartWithin(CheckSpec check) =>
        TimeSpan.FromMilliseconds(check.StartPeriodMs) + (check.MaxFailures * Period(check));

    public static TimeSpan Timeout(CheckSpec check) =>
        TimeSpan.FromMilliseconds(
            check.TimeoutMs > 0
                ? check.TimeoutMs
                : Math.Clamp(Period(check).TotalMilliseconds, MinTimeoutMs, MaxTimeoutMs)
        );
}
