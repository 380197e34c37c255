using System.Globalization;
using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Khan.Syntax;
using Crux.Scheduling.Replication;

namespace Crux.Scheduling.Volumes;

/// <summary>Says what a replicated folder waits for, and what state its copies are in. Each phrase follows "waits for".</summary>
internal static class ReplicaText
{
    /// <summary>What a new instance waits for; null if it may start on the folder's home.</summary>
    public static string? FindOutage(ReplicatedFolder folder)
    {
        var set = folder.Set;
        if (set.Version != ReplicaSets.Version)
            return $"a leader of the later release that has recorded the copies of {LabelOf(folder)}";
        if (folder.IsPlain)
            return null;
        if (folder.IsPausing && folder.IsConnected(folder.Home) && folder.PrimaryCopy is not null)
            return DescribePause(folder);
        if (folder.IsReadyOn(folder.Home))
            return set.Stage == ReplicaStage.Starting ? $"the store to record {LabelOf(folder)}" : null;
        if (set.Stage == ReplicaStage.Leaving || folder.Home != folder.Primary)
            return $"{folder.NameOf(folder.Home)}, which has {LabelOf(folder)}{ProblemOn(folder, folder.Home)}";
        if (set.IsNew)
            return DescribeCreation(folder);
        if (set.Restored)
            return $"both copies of {LabelOf(folder)} to meet, because the restored store may name the wrong one. "
                + OfferForce(folder, folder.PrimaryCopy is null ? folder.Secondary : folder.Primary);
        if (folder.PrimaryCopy is { Attaching: true })
            return $"{folder.NameOf(folder.Primary)} to open its copy of {LabelOf(folder)}";
        return folder.PrimaryCopy is { Disk: not DiskState.Diskless } copy
            ? DescribeStart(folder, copy)
            : DescribeLoss(folder);
    }

    /// <summary>What it waits for until either node may be lost; null if that is so.</summary>
    public static string? FindWeakness(ReplicatedFolder folder)
    {
        var set = folder.Set;
        var name = folder.NameOf(folder.Secondary);
        if (set.IsNew)
            return DescribeCreation(folder);
        if (set.Restored)
            return $"both copies of {LabelOf(folder)} to meet after the restore of the store";
        if (folder.IsPlain)
            return "its files to be copied into the two copies";
        return StateOf(folder, folder.Secondary) switch
        {
            CopyStates.Current => null,
            CopyStates.Away => $"{name}, which is away",
            CopyStates.Syncing => $"the copy on {name} to catch up",
            CopyStates.Pending => $"{name} to set up its copy{ProblemOn(folder, folder.Secondary)}",
            CopyStates.Failed => $"the disk of the copy on {name}, which has failed",
            _ => $"the copy on {name} to connect. If that lasts, open UDP port 23126 between the two nodes"
                + ProblemOn(folder, folder.Secondary),
        };
    }

    /// <summary>Why it keeps a smaller size than its list asks for, as a phrase that follows its name; null if it does not, or is growing.</summary>
    public static string? FindGrowthProblem(ReplicatedFolder folder)
    {
        var set = folder.Set;
        if (set.HeldBytes == 0 || set.HeldBytes >= set.SizeBytes)
            return null;
        var cause = FindCause(folder.Primary) ?? FindCause(folder.Secondary);
        return cause is null
            ? null
            : $"keeps its {CopiesParser.TextOf(set.HeldBytes)}, and can't grow to {CopiesParser.TextOf(set.SizeBytes)}. {cause}";

        string? FindCause(NodeId node)
        {
            if (!folder.IsConnected(node))
                return $"It waits for {folder.NameOf(node)}, which is away";
            return folder.ViewOn(node)?.SizeBytes < set.SizeBytes && folder.ProblemOn(node) is { Length: > 0 } problem
                ? $"On {folder.NameOf(node)}: {problem.TrimEnd('.')}. Make room there, or lower its 'size'"
                : null;
        }
    }

    /// <summary>One of <see cref="CopyStates"/>.</summary>
    public static string StateOf(ReplicatedFolder folder, NodeId node)
    {
        var isPrimary = node == folder.Primary;
        var isListed = isPrimary || folder.Set.Mirrored;
        if (!folder.IsConnected(node))
            return CopyStates.Away;
        return (isPrimary ? folder.PrimaryCopy : folder.SecondaryCopy) switch
        {
            null => isListed && !folder.Set.IsNew ? CopyStates.Failed : CopyStates.Pending,
            { Attaching: true } => CopyStates.Pending,
            { Disk: DiskState.Diskless } => CopyStates.Failed,
            _ when folder.Set.IsNew => CopyStates.Pending,
            { Disk: DiskState.UpToDate or DiskState.Consistent } when isListed => CopyStates.Current,
            { Link: CopyLink.Connected } => CopyStates.Syncing,
            _ => CopyStates.Behind,
        };
    }

    /// <summary>The id of a volume by which commands can name the folder.</summary>
    public static string IdOf(ReplicatedFolder folder) =>
        HordeNames.LocalOf(folder.Bindings is [var (name, _), ..] ? $"{folder.Owner}.{name}" : folder.Owner);

    public static string TimeOf(long unixMs) =>
        DateTimeOffset
            .FromUnixTimeMilliseconds(unixMs)
            .ToString("yyyy-MM-dd HH:mm:ss 'UTC'", CultureInfo.InvariantCulture);

    private static string LabelOf(ReplicatedFolder folder) => $"the volume {IdOf(folder)}";

    private static string ProblemOn(ReplicatedFolder folder, NodeId node) =>
        folder.ProblemOn(node) is { Length: > 0 } problem ? $". {problem.TrimEnd('.')}" : "";

    private static string DescribePause(ReplicatedFolder folder) =>
        folder.Set.Stage switch
        {
            ReplicaStage.FinishingImport => $"the last files of {LabelOf(folder)} to be copied into its two copies",
            ReplicaStage.FinishingExport or ReplicaStage.Leaving => $"{LabelOf(folder)} to become one copy again",
            _ => $"{LabelOf(folder)} to switch over to {folder.NameOf(folder.Secondary)}",
        } + ProblemOn(folder, folder.Primary);

    private static string DescribeCreation(ReplicatedFolder folder)
    {
        if (folder.PrimaryCopy is not null && folder.SecondaryCopy is not null)
            return $"the new copies of {LabelOf(folder)} to connect. If that lasts, open UDP port 23126 between "
                + $"{folder.NameOf(folder.Primary)} and {folder.NameOf(folder.Secondary)}{ProblemOn(folder, folder.Primary)}";
        var node = folder.PrimaryCopy is null ? folder.Primary : folder.Secondary;
        return $"{folder.NameOf(node)} to make its copy of {LabelOf(folder)}{ProblemOn(folder, node)}";
    }

    // The primary's node is there, and has its disk.
    private static string DescribeStart(ReplicatedFolder folder, ReplicaView copy)
    {
        var name = folder.NameOf(folder.Primary);
        if (copy.Frozen)
            return $"{name} to record in the store that its copy of {LabelOf(folder)} goes on alone";
        if (copy is { Disk: not DiskState.UpToDate, Link: not CopyLink.Connected } && !folder.Set.Forced)
            return $"the copy of {LabelOf(folder)} on {folder.NameOf(folder.Secondary)}. That on {name} has restarted since "
                + $"they last met, and can't tell alone whether it has every write. {OfferForce(folder, folder.Primary)}";
        return $"{name} to open its copy of {LabelOf(folder)}{ProblemOn(folder, folder.Primary)}";
    }

    private static string DescribeLoss(ReplicatedFolder folder)
    {
        var set = folder.Set;
        var lost = folder.NameOf(folder.Primary);
        var other = folder.NameOf(folder.Secondary);
        var subject = folder.IsConnected(folder.Primary)
            ? $"the copy of {LabelOf(folder)} on {lost}, which has failed"
            : $"{lost}, which is away with {LabelOf(folder)}";
        return folder.SecondaryCopy switch
        {
            { PeerPrimary: true } when !folder.IsConnected(folder.Primary) =>
                $"fulcrum on {lost}. That machine still has {LabelOf(folder)} open, so {other} does not take over",
            { Disk: DiskState.UpToDate } when set.Mirrored => $"{other} to take over {LabelOf(folder)} from {lost}",
            null or { Disk: DiskState.Diskless } => $"{subject}. The copy on {other} is out of reach too",
            { Disk: DiskState.Inconsistent } => $"{subject}. The copy on {other} is incomplete, and can't be used",
            _ when set.Mirrored => $"{subject}. The copy on {other} has restarted since they last met, and can't tell "
                + $"alone whether it has every write. {OfferForce(folder, folder.Secondary)}",
            _ =>
                $"{subject}. The copy on {other} lacks all writes since {TimeOf(set.AloneUnixMs)}. To lose those and go on, "
                    + $"see 'crux volume promote {IdOf(folder)} --node {other}'",
        };
    }

    private static string OfferForce(ReplicatedFolder folder, NodeId node) =>
        $"If the other is gone for good, see 'crux volume promote {IdOf(folder)} --node {folder.NameOf(node)}'";
}
