using Crux.Contracts.Instances;

namespace Crux.Launcher.Replicas;

/// <summary>Notices that the machine has stood still. DRBD then believes in a connection whose other end may have taken over.</summary>
/// <remarks>It does no IO, and is not thread-safe.</remarks>
internal sealed class WakeDoubt(long startMs)
{
    private const int PeriodMs = 500;

    /// <summary>After a shorter gap between two looks, DRBD notices a lost peer before that may take over.</summary>
    private const int GapMs = 3_000;

    /// <summary>A connection that lasts so long after the gap has answered DRBD's ping.</summary>
    private const int ProofMs = 3_000;

    private long _lookedAtMs = startMs,
        _untilMs;

    /// <summary>Counted from the last look, so that a pause between that and the wait is seen at once too.</summary>
    public long NextLookMs => _lookedAtMs + PeriodMs;

    /// <summary>Returns the folders whose instances must be paused now.</summary>
    public IReadOnlyList<string> Look(long nowMs, IReadOnlyList<ReplicaView> copies)
    {
        if (nowMs - _lookedAtMs >= GapMs)
            _untilMs = nowMs + ProofMs;
        _lookedAtMs = nowMs;
        // With a permit it is the only current copy, and no other takes over.
        return nowMs < _untilMs
            ? [.. copies.Where(copy => copy is { Primary: true, Permit: false }).Select(copy => copy.Owner)]
            : [];
    }
}
