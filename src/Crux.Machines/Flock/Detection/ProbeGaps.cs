using System.Numerics;
using Crux.Machines.Flock.Membership;

namespace Crux.Machines.Flock.Detection;

/// <summary>
/// How many of the last 64 probes came after one that did not. A node that gets no beats can't tell its own deafness from a split by asking
/// others; the numbers of those who ask it can.
/// </summary>
/// <remarks>Gaps are counted and not their lengths, so an outage is one for each who asks.</remarks>
internal sealed class ProbeGaps
{
    /// <summary>80 % loss leaves 51 ± 3, and 40 % 26 ± 4.</summary>
    public const int Many = 44;

    /// <summary>Probes further apart are not of one asking.</summary>
    public static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(1);

    private ulong _gaps;
    private Instant _lastAt;

    /// <summary>When there last were <see cref="Many"/>; null where never.</summary>
    public Instant? ManyAt { get; private set; }

    public void Heard(Slot from, uint number, Instant now)
    {
        var (skipped, isFirst) = ((short)(number - from.ProbeExpected), now - from.ProbedAt > LongestPause);
        from.ProbedAt = now;
        // One that was overtaken must not make a gap of the next.
        if (isFirst || skipped >= 0)
            from.ProbeExpected = (ushort)(number + 1);
        // Where a split heals, hundreds have asked in vain, and one probe of each comes.
        if (isFirst)
            return;
        _gaps = (now - _lastAt > LongestPause ? 0 : _gaps << 1) | (skipped > 0 ? 1UL : 0);
        _lastAt = now;
        if (skipped > 0 && BitOperations.PopCount(_gaps) >= Many)
            ManyAt = now;
    }
}
