namespace Crux.Services.Health;

/// <summary>The date by which history may be forgotten: a wall clock that jumps ahead is believed only once it has stayed there.</summary>
/// <remarks>One owner calls it, and seldom: each reading is kept for <paramref name="doubt"/>. A clock that is wrong from the first reading on is believed.</remarks>
/// <param name="clock">The node's.</param>
/// <param name="doubt">How long a jump has to last.</param>
internal sealed class CautiousDate(MonotonicClock clock, TimeSpan doubt)
{
    private readonly Queue<(Instant At, DateTimeOffset Date)> _readings = new();

    /// <summary>The earliest that it can be now, by the readings of late.</summary>
    public long ReadUnixMs()
    {
        var now = clock.Now();
        _readings.Enqueue((now, clock.Time.GetUtcNow()));
        while (now - _readings.Peek().At > doubt)
            _readings.Dequeue();
        return _readings.Min(reading => reading.Date + (now - reading.At)).ToUnixTimeMilliseconds();
    }
}
