using Crux.Contracts.Instances;

namespace Crux.Launcher.Replicas;

/// <summary>Notices that the machine has stood still. DRBD then believes in a connection whose other end may have taken over.</summary>
/// <remarks>It does no IO, and is not thread-safe.</remarks>
internal sealed class WakeDoubt
{
    /// <summary>After a shorter gap between two looks, DRBD notices a lost peer before that may take over.</summary>
    private const int GapMs = 3_000;

    /// <summary>A connection that lasts so long after the gap has answered DRBD's ping.</summary>
    private const int ProofMs = 3_000;

    private long _lookedAtMs,
        _untilMs;
    private List<string> _owners = [];

    /// <summary>Returns the folders whose instances must pause at once.</summary>
    /// <param name="before">The copies at the last look.</param>
    public List<string> Look(long nowMs, IReadOnlyList<ReplicaView> before)
    {
        var hasSlept = nowMs - _lookedAtMs >= GapMs;
        _lookedAtMs = nowMs;
        if (!hasSlept)
            return [];
        _untilMs = nowMs + ProofMs;
        _owners = [];
        foreach (var copy in before)
        {
            if (ReliesOnPeer(copy))
                _owners.Add(copy.Owner);
        }
        return _owners;
    }

    /// <summary>Whether the copy's instances must stay paused, as of the last look.</summary>
    public bool Covers(ReplicaView copy) => _lookedAtMs < _untilMs && ReliesOnPeer(copy) && _owners.Contains(copy.Owner);

    // With a permit it is the only current copy, and no other takes over.
    private static bool ReliesOnPeer(ReplicaView copy) =>
        copy is { Primary: true, Permit: false, Link: CopyLink.Connected };
}
