namespace Crux.Plumbing;

/// <summary>The time by which old data is deleted. It follows a forward jump of the wall clock only once that has lasted for a day.</summary>
/// <remarks>Thread-safe. A clock that is wrong for a moment must not delete a week of data.</remarks>
public sealed class ExpiryClock(TimeProvider time)
{
    /// <summary>A smaller jump is an ordinary correction.</summary>
    private static readonly TimeSpan SmallJump = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan Probation = TimeSpan.FromDays(1);

    private readonly Lock _gate = new();
    private DateTimeOffset _trusted = time.GetUtcNow();
    private long _trustedAt = time.GetTimestamp();
    private long? _jumpedAt;

    public long UnixMs
    {
        get
        {
            lock (_gate)
            {
                var wall = time.GetUtcNow();
                var steady = _trusted + time.GetElapsedTime(_trustedAt);
                if (wall - steady > SmallJump && time.GetElapsedTime(_jumpedAt ??= time.GetTimestamp()) < Probation)
                    return steady.ToUnixTimeMilliseconds();
                _trusted = wall;
                _trustedAt = time.GetTimestamp();
                _jumpedAt = null;
                return wall.ToUnixTimeMilliseconds();
            }
        }
    }
}
