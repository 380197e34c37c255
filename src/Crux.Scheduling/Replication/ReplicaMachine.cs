using Crux.Contracts.Instances;
using static Crux.Contracts.Instances.ReplicaCommand;

namespace Crux.Scheduling.Replication;

/// <summary>
/// One node's arbiter of a folder that DRBD keeps on two nodes. Its driver reads the copy's status, carries out one step,
/// and reads again. It asks at least four times a second while the copy is not as it should be.
/// </summary>
/// <remarks>
/// No acknowledged write is lost, whatever the clocks do, because of three rules:
/// <list type="number">
/// <item>A copy goes on alone only with a permit. It gets that only after it has won a swap that lists it alone.</item>
/// <item>Only the primary lists its peer as current again, and it gives up its permit first.</item>
/// <item>Only a listed copy that DRBD calls up to date is promoted. That covers what DRBD does without asking, such as dropping a failed disk.</item>
/// </list>
/// </remarks>
public sealed class ReplicaMachine(NodeId self)
{
    private static readonly TimeSpan AttachPeriod = TimeSpan.FromSeconds(10),
        ConnectPeriod = TimeSpan.FromSeconds(1);

    private static readonly ReplicaStep Rest = new ReplicaStep.Wait(ReplicaWait.Nothing);

    private readonly TakeoverTimer _takeover = new();
    private Instant _attachAt;
    private Instant _connectAt;

    /// <summary>The epoch that this node's last swap has stored; null if that swap's outcome is anything else, or unknown.</summary>
    private long? _wonEpoch;

    public ReplicaStep Next(Instant now, ReplicaFacts facts)
    {
        _takeover.Observe(now, facts);
        var step = Decide(now, facts);
        if (step is ReplicaStep.Swap && !facts.HasStore)
            step = Wait(ReplicaWait.Store);
        if (step is ReplicaStep.Wait)
            return Tend(now, facts) ?? step;
        if (step is ReplicaStep.Swap)
            _wonEpoch = null;
        return step;
    }

    /// <summary>Tells it that the store has taken its last swap.</summary>
    public void Won(ReplicaRecord stored) => _wonEpoch = stored.Epoch;

    private static ReplicaStep.Run Run(ReplicaCommand command) => new(command);

    private static ReplicaStep.Wait Wait(ReplicaWait reason) => new(reason);

    private static ReplicaStep.Swap List(ReplicaRecord record, ReplicaStatus status, bool isMirrored) =>
        new(new(record.Epoch, status.Id, status.Peer) { IsMirrored = isMirrored });

    private ReplicaStep Decide(Instant now, ReplicaFacts facts)
    {
        var (status, record) = facts;
        if (record is { IsRestored: false } && Enrol(status, record) is { } enrolment)
            return enrolment;
        if (status is null)
            return Rest;

        return record switch
        {
            null => Wait(ReplicaWait.Store),
            { IsRestored: true } => Confirm(status, record),
            _ when record.Primary != status.Id => Follow(now, facts, status, record),
            _ when status.IsPrimary => Serve(facts, status, record),
            _ => Ascend(facts, status, record),
        };
    }

    // Makes this node's copy the one that the record names.
    private ReplicaStep.Run? Enrol(ReplicaStatus? status, ReplicaRecord record)
    {
        var (own, other) =
            record.Primary.Node == self ? (record.Primary, record.Secondary) : (record.Secondary, record.Primary);
        var isNamed = own.Node == self;
        // An empty copy in the place of a current one would make its peer the source, which may lack writes.
        var mayBeEmpty = record.IsNew || (own == record.Secondary && !record.IsMirrored);
        if (status is null)
            return isNamed && mayBeEmpty ? Run(Create) with { Id = own, Peer = other } : null;
        if (status.Id == own || status.IsPrimary)
            return null;
        // Until there are two current copies elsewhere, the primary may need to meet this one.
        return isNamed || record.IsMirrored ? Run(Retire) : null;
    }

    // A restored record proves nothing. Two copies that name each other and are in sync do.
    private static ReplicaStep Confirm(ReplicaStatus status, ReplicaRecord record)
    {
        if (status is { IsPrimary: true, Disk: DiskState.Diskless })
            return StepDown(status);
        if (!status.IsInSync || record.ConfirmedBy == status.Id)
            return Wait(ReplicaWait.Peer);
        if (status.HasPermit)
            return Run(Revoke);
        // Both must say so: a machine that wakes from a pause believes for a moment that it is still connected.
        if (record.ConfirmedBy != status.Peer)
            return new ReplicaStep.Swap(record with { ConfirmedBy = status.Id });
        var (primary, secondary) = status.IsPeerPrimary ? (status.Peer, status.Id) : (status.Id, status.Peer);
        return new ReplicaStep.Swap(new(record.Epoch, primary, secondary) { IsMirrored = true });
    }

    // The record names another copy as primary.
    private ReplicaStep Follow(Instant now, ReplicaFacts facts, ReplicaStatus status, ReplicaRecord record)
    {
        if (status.HasPermit)
            return Run(Revoke);
        if (status.IsPrimary)
            return StepDown(status);
        var isCurrent = record.IsMirrored && record.Secondary == status.Id && status.Disk == DiskState.UpToDate;
        if (isCurrent && _takeover.IsDue(now, status, facts.IsPeerLost))
            return List(record, status, isMirrored: false);
        return status.IsConnected ? Rest : Wait(ReplicaWait.Peer);
    }

    internal static ReplicaStep.Run StepDown(ReplicaStatus status)
    {
        // The instances die first, or they would take the writes that a thaw completes as stored.
        if (status.IsOpen)
            return Run(status is { IsConnected: true, IsFrozen: false } ? Close : Kill);
        return Run(status.IsFrozen ? Thaw : Demote);
    }

    // The record names this copy as primary, and DRBD does not yet.
    private ReplicaStep Ascend(ReplicaFacts facts, ReplicaStatus status, ReplicaRecord record)
    {
        if (record.IsNew)
            return Begin(status, record);
        if (status.IsPeerPrimary)
            return Wait(ReplicaWait.OldPrimary);
        var isForced =
            record.IsForced && status is { IsConnected: false, Disk: DiskState.Consistent or DiskState.Outdated };
        if (status.Disk != DiskState.UpToDate && !isForced)
            return Wait(status.Disk == DiskState.Diskless ? ReplicaWait.Disk : ReplicaWait.Peer);
        if (IsHandingOver(facts, status, record))
            return new ReplicaStep.Swap(record with { Primary = record.Secondary, Secondary = record.Primary });
        if (status.IsConnected || (status.IsPeerBehind && !isForced))
            return Run(Promote);
        if (!status.HasPermit)
            return ClaimAlone(record);
        if (status.ApartFor < TakeoverTimer.FenceDelay)
            return Wait(ReplicaWait.OldPrimary);
        return Run(isForced ? ForcePromote : Promote);
    }

    private static ReplicaStep Begin(ReplicaStatus status, ReplicaRecord record)
    {
        if (status.IsInSync)
            return List(record, status, isMirrored: true);
        var areEmpty = status is { IsConnected: true, Disk: DiskState.Inconsistent, PeerDisk: DiskState.Inconsistent };
        return areEmpty ? Run(SkipFirstResync) : Wait(ReplicaWait.Peer);
    }

    // Both the record and DRBD name this copy as primary.
    private ReplicaStep Serve(ReplicaFacts facts, ReplicaStatus status, ReplicaRecord record)
    {
        var isPeerCurrent = status is { IsConnected: true, PeerDisk: DiskState.UpToDate };
        if (isPeerCurrent && !record.IsMirrored && status.Peer == record.Secondary && facts.HasStore)
            // With a permit, DRBD would go on alone while the record says that the peer has every write.
            return status.HasPermit ? Run(Revoke) : List(record, status, isMirrored: true);
        if (status.Disk != DiskState.UpToDate)
            return StepDown(status);
        if (status.IsFrozen)
            return status.HasPermit ? Rest : ClaimAlone(record);
        if (IsHandingOver(facts, status, record))
            return StepDown(status);
        if (record.IsForced || (record.IsMirrored && !isPeerCurrent))
            return new ReplicaStep.Swap(record with { IsMirrored = false, IsForced = false });
        if (!status.IsOpen)
            return Run(Open);
        return ReplacePeer(facts, status, record) ?? Rest;
    }

    private static bool IsHandingOver(ReplicaFacts facts, ReplicaStatus status, ReplicaRecord record) =>
        facts.HasStore && facts.WantedPrimary == record.Secondary.Node && record.IsMirrored && status.IsInSync;

    // Also if the record lists this copy alone already: an earlier swap that lists the peer may still be on its way.
    private ReplicaStep ClaimAlone(ReplicaRecord record) =>
        _wonEpoch == record.Epoch && !record.IsMirrored
            ? Run(Permit)
            : new ReplicaStep.Swap(record with { IsMirrored = false });

    private static ReplicaStep? ReplacePeer(ReplicaFacts facts, ReplicaStatus status, ReplicaRecord record)
    {
        var wanted = facts.WantedSecondary ?? record.Secondary;
        var isDone = wanted == record.Secondary && wanted == status.Peer;
        if (isDone || record.IsMirrored || !facts.HasStore)
            return null;
        if (status.Link != CopyLink.StandAlone)
            return Run(Disconnect);
        // Otherwise a reboot would leave this copy waiting for a peer that it no longer connects to.
        if (!status.IsPeerBehind)
            return null;
        if (wanted != record.Secondary)
            return new ReplicaStep.Swap(record with { Secondary = wanted });
        return Run(ChangePeer) with { Peer = wanted };
    }

    // While a copy has nothing else to do, it tries to get its disk and its connection back.
    private ReplicaStep.Run? Tend(Instant now, ReplicaFacts facts)
    {
        if (facts.Status is not { } status)
            return null;
        if (status is { Disk: DiskState.Diskless, IsPrimary: false } && now >= _attachAt)
        {
            _attachAt = now + AttachPeriod;
            return Run(Attach);
        }
        // DRBD can't compare generations without a disk, and would let a frozen primary go on that has lost its place.
        if (status.Link != CopyLink.StandAlone || status.Disk == DiskState.Diskless || now < _connectAt)
            return null;
        _connectAt = now + ConnectPeriod;
        var isStale = facts.Record is { IsRestored: false, IsMirrored: false } record && record.Primary != status.Id;
        return Run(isStale && !status.IsPrimary ? ConnectDiscarding : Connect);
    }
}
