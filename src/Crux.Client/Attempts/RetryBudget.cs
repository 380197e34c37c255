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
    private double _left = MaxRetries;
    private long _countedAt = time.GetTimestamp();

    public bool AllowsRetry => Take(0) >= 1;

    /// <summary>Pays for the retries of a call that failed.</summary>
    public void Spend(int retries) => Take(retries);

    public void Earn() => Take(-RetriesPerSuccess);

    private double Take(double retries)
    {
        lock (_lock)
        {
            var now = time.GetTimestamp();
            var grown = Math.Min(
                MaxRetries,
                _left + (time.GetElapsedTime(_countedAt, now).TotalSeconds * RetriesPerSecond)
            );
            (_left, _countedAt) = (Math.Clamp(grown - retries, 0, MaxRetries), now);
            return _left;
        }
    }
}
