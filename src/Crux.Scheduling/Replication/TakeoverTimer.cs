using Crux.Contracts.Instances;

namespace Crux.Scheduling.Replication;

/// <summary>Says when a current secondary stops waiting for its primary. No write depends on these times.</summary>
internal sealed class TakeoverTimer
{
    /// <summary>A primary notices a lost connection within this time, and then pauses its instances. So none answers with old data.</summary>
    public static readonly TimeSpan FenceDelay = TimeSpan.FromSeconds(4);

    /// <summary>After an outage of the whole network, the primary gets this long to show up.</summary>
    private static readonly TimeSpan LostPrimaryWait = TimeSpan.FromSeconds(1);

    /// <summary>A node that is still a member may only be busy.</summary>
    private static readonly TimeSpan LivingPrimaryWait = TimeSpan.FromSeconds(15);

    private Instant? _since;

    /// <summary>Counts the time in which group info answers and lists this copy as the current secondary, and no copy is seen as primary.</summary>
    public void Observe(Instant now, ReplicaFacts facts)
    {
        var isMissing =
            facts is { HasStore: true, Status: { IsPrimary: false, IsPeerPrimary: false }, Record.IsMirrored: true }
            && facts.Record.Secondary == facts.Status.Id;
        _since = isMissing ? _since ?? now : null;
    }

    public bool IsDue(Instant now, ReplicaStatus status, bool isPeerLost)
    {
        if (_since is not { } since)
            return false;
        if (status.IsConnected)
            return status.PeerDisk == DiskState.Diskless || now - since >= LivingPrimaryWait;
        return status.ApartFor >= FenceDelay && now - since >= (isPeerLost ? LostPrimaryWait : LivingPrimaryWait);
    }
}
