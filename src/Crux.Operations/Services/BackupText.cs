using Crux.Backups;
using Crux.Backups.Repository;
using Crux.Launcher.Disks;
using Crux.Scheduling;
using Grpc.Core;

namespace Crux.Operations.Services;

/// <summary>Sentences about snapshots.</summary>
public static class BackupText
{
    private const int MaxLostShown = 5;

    public static string AgeOf(long unixMs) =>
        SpanText.Brief(
            TimeSpan.FromSeconds(Math.Max(0, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - unixMs) / 1000)
        );

    /// <summary>As in "the snapshot 1a2b3c4d (3h old, 1.2 GiB)".</summary>
    public static string Describe(Snapshot snapshot) =>
        $"the snapshot {SnapshotList.ShortId(snapshot)} ({AgeOf(snapshot.UnixMs)} old, {DiskText.Size(snapshot.Bytes)})";

    /// <summary>For <c>crux why</c>: names the newest snapshot of each instance whose volumes are on a node that is away.</summary>
    public static async Task WarnOfLostVolumesAsync(BackupClient client, string service)
    {
        BackupState state;
        try
        {
            state = await client.GetStateAsync();
        }
        catch (RpcException) when (!client.Cancellation.IsCancellationRequested)
        {
            // The node or the leader is of an earlier release.
            return;
        }
        if (state.Target is null || state.Parts.FirstOrDefault(part => part.NodeIsAway) is not { } away)
            return;
        var volumes = await VolumeNames.ReadAsync(client.Session, away.Subject, client.Cancellation);
        foreach (var part in LostVolumes.Of(service, state.Parts, volumes).Take(MaxLostShown))
        {
            // That copy may be newer, and the service's own line offers it.
            if (CopyRestores.FindUsable(CopyRestores.ReplicasOf(part.Subject, volumes)) is not null)
                continue;
            client.Session.Warn(AdviseOnLoss(part, volumes));
        }
    }

    /// <summary>Where the newest data of a part is, if its node does not return.</summary>
    public static string AdviseOnLoss(PartState part, IReadOnlyCollection<VolumeState> volumes)
    {
        if (LostVolumes.FindMovedCopies(part, volumes) is [var first, ..] copies)
        {
            var starts = copies.Select(it => $"'crux volume rm {it.Id} --node {part.Node} --lost --use-orphan'");
            var snapshot = part.Newest is null
                ? "It has no snapshot."
                : $"Or restore {Describe(part.Newest)}, which may be older: {RestoreOf(part)}.";
            return $"If {part.Node} is gone for good, {first.Node} still has {part.Subject} as it was before a move. "
                + $"To start with that copy, run {string.Join(" and ", starts)}. {snapshot}";
        }
        return part.Newest is null
            ? $"The volumes of {part.Subject} are on {part.Node}, which is away, and have no snapshot."
            : $"If {part.Node} is gone for good, the newest data of {part.Subject} is {Describe(part.Newest)}. "
                + $"Restore it with {RestoreOf(part)}.";
    }

    private static string RestoreOf(PartState part) => $"'crux volume restore {part.Subject} --lost --to NODE'";
}
