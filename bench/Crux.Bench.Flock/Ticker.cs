namespace Crux.Bench.Flock;

/// <summary>Says now and then where a bench is: one run may take hours, and a thousand seeds of a scenario end without a word.</summary>
/// <remarks>For any thread.</remarks>
internal sealed class Ticker(TimeProvider clock, Action<string> tell)
{
    /// <summary>Real time from one line to the next, at least.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly long _begun = clock.GetTimestamp();
    private TimeSpan _next = Period;

    /// <summary>A run has come so far.</summary>
    public void Reached(string batch, ulong seed, double virtualSeconds)
    {
        var elapsed = clock.GetElapsedTime(_begun);
        lock (_gate)
        {
            if (elapsed < _next)
                return;
            _next = elapsed + Period;
        }
        tell(FormattableString.Invariant($"  after {(int)elapsed.TotalMinutes} min: {batch}, seed {seed}, at {virtualSeconds:N1} s of virtual time"));
    }
}
