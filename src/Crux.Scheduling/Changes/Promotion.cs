using System.Globalization;
using Crux.Intent;
using Crux.Scheduling.Replication;
using Crux.Scheduling.Volumes;
using Google.Protobuf;

namespace Crux.Scheduling.Changes;

/// <summary>Decides whether an operator may force one copy of a volume to serve, and what that stores.</summary>
/// <param name="volume">As proctor describes it, with its copies.</param>
/// <param name="node">A name or an id.</param>
public sealed class Promotion(VolumeState volume, ReplicaSet set, string node)
{
    private readonly CopyState? _own = volume.Replicas.Copies.FirstOrDefault(it =>
        it.Node == node || Convert.ToHexStringLower(it.NodeId.Span) == node
    );

    /// <summary>What would be lost, in sentences. Only for a promotion that is not refused.</summary>
    public string Loss =>
        set switch
        {
            { Restored: true } =>
                $"The store was restored, so nobody can tell which copy of {Name} is newer. Any write that only {Other.Node} has is lost.",
            { Mirrored: true } =>
                $"Both copies of {Name} are recorded as current, so perhaps nothing is lost. But nobody can tell without the copy on {Other.Node}: any write that only that has is lost.",
            _ when IsPrimary =>
                $"The copy on {_own!.Node} is recorded as the only current one of {Name}, so no write should be lost.",
            _ =>
                $"The copy on {_own!.Node} lacks all writes to {Name}{Since}. They are lost, also if {Other.Node} returns.",
        };

    private string Name => HordeNames.LocalOf(volume.Id);

    private CopyState Other => volume.Replicas.Copies.First(it => !ReferenceEquals(it, _own));

    private bool IsPrimary => set.Primary.NodeId == _own!.NodeId;

    private string Since =>
        set.AloneUnixMs == 0
            ? $" since it last met that on {Other.Node}"
            : DateTimeOffset
                .FromUnixTimeMilliseconds(set.AloneUnixMs)
                .ToString("' since 'yyyy-MM-dd HH:mm:ss 'UTC'", CultureInfo.InvariantCulture);

    /// <summary>Why it is refused also with <c>--force</c>; null if it is not.</summary>
    public string? FindRefusal()
    {
        var copies = volume.Replicas.Copies;
        if (_own is null)
            return $"{node} has no copy of {Name}. The copies are on {string.Join(" and ", copies.Select(it => it.Node))}.";
        // Proctor's answer and the record were read one after the other.
        ByteString?[] recorded = [set.Primary?.NodeId, set.Secondary?.NodeId];
        if (!recorded.SequenceEqual(copies.Select(it => it.NodeId)))
            return $"The copies of {Name} have just changed. See 'crux volume ls'.";
        if (set.Stage is ReplicaStage.Starting or ReplicaStage.Importing or ReplicaStage.Leaving)
            return $"The data of {Name} is not in its two copies now, so there is none to promote. See 'crux volume ls'.";
        if (CanServe(Other))
            return $"The copy on {Other.Node} can serve, so forcing that on {_own.Node} could only lose writes. "
                + $"To switch over, run 'crux volume move {Name} --to {_own.Node}'.";
        if (volume.NodeId == _own.NodeId && volume.Replicas.TotalBytes > 0)
            return $"The copy on {_own.Node} serves already.";
        return _own switch
        {
            { State: CopyStates.Away } => $"{_own.Node} is away, so its copy can't serve. See 'crux status'.",
            { State: CopyStates.Failed or CopyStates.Pending } or { Incomplete: true } =>
                $"The copy on {_own.Node} is {(_own.Incomplete ? "incomplete" : "missing, or its disk has failed")}, so it can't serve. "
                    + $"Wait for {Other.Node}, or see 'crux volume restore'.",
            _ => null,
        };
    }

    /// <summary>The record in which that copy is the only current one.</summary>
    public ReplicaSet Apply(long nowUnixMs) =>
        new(set)
        {
            Primary = IsPrimary ? set.Primary : set.Secondary,
            Secondary = IsPrimary ? set.Secondary : set.Primary,
            Mirrored = false,
            Restored = false,
            IsNew = false,
            ConfirmedBy = null,
            WantedPrimary = ByteString.Empty,
            WantedSecondary = null,
            Forced = true,
            AloneUnixMs = IsPrimary && set.AloneUnixMs > 0 ? set.AloneUnixMs : nowUnixMs,
        };

    // A restored record may call the copy behind that is serving, so then any whole copy counts.
    private bool CanServe(CopyState copy) =>
        copy.State == CopyStates.Current
        || (volume.NodeId == copy.NodeId && volume.State == VolumeStates.InUse && copy.State != CopyStates.Failed)
        || (set.Restored && copy is { State: CopyStates.Behind or CopyStates.Syncing, Incomplete: false });
}
