using Crux.Listening;

namespace Crux.Client.Attempts;

/// <summary>
/// Throttles the retries of one channel. Only a call that fails in the end pays for its retries, so a failover costs nothing however many
/// calls it moves. Thread-safe.
/// </summary>
internal sealed class RetryBudget(TimeProvider time)
{
    /// <summary>Retries that may be wasted at once; after that, calls fail on their first attempt until the budget has grown again.</summary>
    private const double MaxRetries = 100;

    private const double RetriesPerSecond = 1;

    /// <summary>So that one failing method does not end failover for a channel whose other calls succeed.</summary>
    private const double RetriesPerSuccess = 0.1;

    private readonly Lock _lock = new();
    private readonly Allowance _retries = new(MaxRetries, RetriesPerSecond, TimeSpan.Zero);
    private readonly long _started = time.GetTimestamp();

    public bool AllowsRetry => Take(0) >= 1;

    /// <summary>Pays for the retries of a call that failed.</summary>
    public void Spend(int retries) => Take(retries);

    public void Earn() => Take(-RetriesPerSuccess);

    private double Take(double retries)
    {
        lock (_lock)
            return _retries.Take(retries, time.GetElapsedTime(_started), least: 0);
    }
}
