using System.Diagnostics;
using Crux.Backups;
using Crux.Backups.Repository;
using Crux.Operations.Services;
using Crux.Scheduling;
using Crux.Scheduling.Volumes;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Operations.Backups;

/// <summary>Takes, lists and restores snapshots. Each has all volumes of one folder.</summary>
public static class VolumeSnapshots
{
    private static readonly TimeSpan LookPeriod = TimeSpan.FromMilliseconds(100),
        ReportLimit = TimeSpan.FromSeconds(10);

    public static async Task<Outcome<List<Snapshot>>> TakeAsync(
        Session session,
        string volume,
        CancellationToken cancellationToken
    )
    {
        var client = new BackupClient(session, cancellationToken);
        var owner = OwnerOf(volume, await VolumeNames.ReadAsync(session, volume, cancellationToken));
        var taken = (await client.RunAsync(new() { Snapshot = owner })).Snapshot;
        return new([taken], taken.MissingFiles == 0 ? ExitCode.Ok : ExitCode.No);
    }

    public static async Task<Outcome<List<Snapshot>>> ListAsync(
        Session session,
        string? volume,
        CancellationToken cancellationToken
    )
    {
        var client = new BackupClient(session, cancellationToken);
        var owner = volume is null
            ? ""
            : OwnerOf(volume, await VolumeNames.ReadAsync(session, volume, cancellationToken));
        var snapshots = await client.ListAsync(owner);
        return snapshots.FindAll(it => it.Subject != BackupKeys.Site);
    }

    public static async Task<Outcome<RecoveredVolumes>> RestoreAsync(
        Session session,
        VolumeRecovery recovery,
        CancellationToken cancellationToken
    )
    {
        var volumes = await VolumeNames.ReadAsync(session, recovery.Volume, cancellationToken);
        var subject = OwnerOf(recovery.Volume, volumes);
        var owner = OwnerOf(recovery.Owner ?? recovery.Volume, volumes);
        var result = await RestoreAsync(session, recovery, subject, owner, volumes, cancellationToken);
        if (!recovery.IsLost || subject != owner)
            return result;

        // Their services start only when all that they mount is on one node.
        var client = new BackupClient(session, cancellationToken);
        foreach (var lost in ListLostWith(owner, volumes))
        {
            if (recovery.SnapshotId is not null || (await client.ListAsync(lost.Key)).Count == 0)
            {
                var commands = lost.Select(it => $"'crux volume rm {it.Id} --lost'").Distinct();
                session.Warn(
                    $"Its services also wait for {lost.Key}. Restore that too, or let it start empty with {string.Join(" and ", commands)}."
                );
                continue;
            }
            var other = await RestoreAsync(
                session,
                recovery with
                {
                    Node = result.Value.Node,
                },
                lost.Key,
                lost.Key,
                volumes,
                cancellationToken
            );
            session.Warn(
                $"Its services also need {lost.Key}, so that got {BackupText.Describe(other.Value.Snapshot)}."
            );
            result = other.ExitCode == ExitCode.Ok ? result : new(result.Value, other.ExitCode);
        }
        return result;
    }

    // The other folders of its group whose node is away.
    private static IEnumerable<IGrouping<string, VolumeState>> ListLostWith(
        string owner,
        IReadOnlyCollection<VolumeState> volumes
    )
    {
        var group = volumes.FirstOrDefault(it => VolumeNames.Parse(it).Owner == owner)?.Group ?? "";
        return volumes
            .Where(it => group.Length > 0 && it.Group == group && it.State == VolumeStates.Unknown)
            .GroupBy(it => VolumeNames.Parse(it).Owner)
            .Where(it => it.Key != owner);
    }

    private static async Task<Outcome<RecoveredVolumes>> RestoreAsync(
        Session session,
        VolumeRecovery recovery,
        string subject,
        string owner,
        IReadOnlyCollection<VolumeState> volumes,
        CancellationToken cancellationToken
    )
    {
        var client = new BackupClient(session, cancellationToken);
        using var key = OperatorOrders.Read(session.KeyPath);
        await client.GetFlockIdAsync();
        var state = await client.GetStateAsync();
        var node = await ChooseNodeAsync(client, state, recovery.Node, owner, subject);
        var snapshot = Choose(session, await client.ListAsync(subject), subject, recovery.SnapshotId, state.Flock);
        DemandAllNamed(recovery, owner, snapshot, volumes);
        var replicas = CopyRestores.ReplicasOf(owner, volumes);
        var bytes = snapshot.DiskBytes > 0 ? snapshot.DiskBytes : snapshot.Bytes;
        var refusal =
            recovery.Overwrites ? CopyRestores.FindRefusal(owner, replicas, node.Name, bytes)
            : recovery.IsLost ? CopyRestores.FindBetterCopy(owner, replicas)
            : null;
        refusal ??= recovery.Overwrites ? null : RestoredVolumes.FindOldCopy(owner, node.Name, volumes);
        if (refusal is not null)
            throw new Failure(ExitCode.Refused, $"Nothing was changed. {refusal}");
        var order = new RestoreOrder
        {
            Snapshot = snapshot.Id,
            Subject = client.Node.Qualify(subject),
            Owner = client.Node.Qualify(owner),
            NodeId = node.Id,
            Overwrites = recovery.Overwrites,
            IsLost = recovery.IsLost,
        };
        JobNews result;
        try
        {
            result = await client.RestoreAsync(key, order);
        }
        catch (Exception) when (client.Cancellation.IsCancellationRequested)
        {
            throw new Failure(ExitCode.Interrupted, DescribeUnfinished(order, owner, node.Name));
        }
        catch (RpcException problem) when (LeavesOutcomeOpen(problem, client.HasBegunRestore))
        {
            var (code, cause) = NodeErrors.Explain(
                problem,
                session.Options,
                new("volume restore", GivesOrders: true, TakesHorde: true)
            );
            throw new Failure(code, $"{cause} {DescribeUnfinished(order, owner, node.Name)}");
        }

        if (replicas is null)
            await WhenReportedAsync(session, owner, node.Name, cancellationToken);
        return new(new(snapshot, owner, node.Name), result.IsPartial ? ExitCode.No : ExitCode.Ok);
    }

    // Until then the next command would call the volume missing. The restore has succeeded, whatever this finds.
    private static async Task WhenReportedAsync(
        Session session,
        string owner,
        string node,
        CancellationToken cancellationToken
    )
    {
        var request = new StateRequest { IncludeVolumes = true, OnlySummary = true };
        try
        {
            for (
                var watch = Stopwatch.StartNew();
                watch.Elapsed < ReportLimit;
                await Task.Delay(LookPeriod, cancellationToken)
            )
            {
                var state = await new PlacementClient(session).GetStateAsync(request, cancellationToken);
                if (state.Unavailable.Length > 0 || RestoredVolumes.AreReported(owner, node, state.Volumes))
                    return;
            }
        }
        catch (RpcException)
        {
            // As when the leader changes.
        }
    }

    // A restore replaces the whole folder. Who names only a cache must not lose the uploads beside it.
    private static void DemandAllNamed(
        VolumeRecovery recovery,
        string owner,
        Snapshot snapshot,
        IReadOnlyCollection<VolumeState> volumes
    )
    {
        if (!recovery.Overwrites || recovery.IsLost)
            return;
        var text = recovery.Owner ?? recovery.Volume;
        if (VolumeNames.ListUnnamed(text, owner, snapshot.Volumes, volumes) is [_, ..] others)
            throw new Failure(
                ExitCode.Refused,
                $"This would also replace {PlacementText.Names(others)}, because a snapshot holds the whole folder {owner}; nothing was changed. "
                    + $"To replace all of it, write {owner} for {text}. To get only some files, restore it with --as trial1.0, and copy them."
            );
    }

    private static string OwnerOf(string text, IReadOnlyCollection<VolumeState> volumes) =>
        VolumeNames.OwnerOf(text, volumes)
        ?? throw new Failure(
            ExitCode.Usage,
            $"'{text}' names no volume. Write one such as db1.0.data; 'crux volume ls' lists them."
        );

    // restic writes only to the copy, so its failure has replaced nothing. Any other may come after the copy was renamed.
    private static bool LeavesOutcomeOpen(RpcException problem, bool hasBegun) =>
        !OperatorOrders.IsRefusal(problem.StatusCode)
        || (hasBegun && !problem.Status.Detail.StartsWith("'restic ", StringComparison.Ordinal));

    // No record tells whether the rename has happened: the audit has only the start.
    private static string DescribeUnfinished(RestoreOrder order, string owner, string node) =>
        "The restore was not confirmed, and nothing resumes it. "
        + (
            order.Overwrites
                ? $"The data of {owner} may or may not be replaced. Only a complete copy takes its place, so old and new files are never mixed, "
                    + $"but no command shows which it is. To be sure, keep {owner} stopped, and repeat this command."
                : "No data was deleted, and only a complete copy becomes a volume. "
                    + $"See 'crux volume ls', and repeat this command unless it lists the volumes of {owner} on {node} as in-use or unused."
        );

    private static Snapshot Choose(Session session, List<Snapshot> snapshots, string subject, string? id, string flock)
    {
        var chosen = SnapshotList.NewestOf(snapshots.Where(it => id is null || SnapshotList.HasId(it, id)), flock)
            ?? throw new Failure(
                ExitCode.No,
                $"{subject} has no {(id is null ? "" : "such ")}snapshot. See 'crux volume snapshots'."
            );
        if (id is null && chosen != snapshots[^1])
            session.Warn(
                $"Another flock has taken a newer one, {BackupText.Describe(snapshots[^1])}. --snapshot chooses that."
            );
        return chosen;
    }

    private static async Task<(ByteString Id, string Name)> ChooseNodeAsync(
        BackupClient client,
        BackupState state,
        string? named,
        string owner,
        string subject
    )
    {
        if (named is not null)
        {
            var reply = await client.Node.Operator.ListMembersAsync(new(), client.Node.Within(client.Cancellation));
            return
                reply
                    .Members.Where(it => !it.Unreachable && (it.Name == named || Words.Hex(it.NodeId) == named))
                    .ToList()
                    is [var member]
                ? (member.NodeId, member.Name)
                : throw new Failure(
                    ExitCode.Refused,
                    $"'{named}' is not the name or the id of one reachable node. See 'crux members'."
                );
        }
        var parts = state.Parts;
        return
            (parts.FirstOrDefault(it => it.Subject == owner) ?? parts.FirstOrDefault(it => it.Subject == subject))
                is { NodeIsAway: false } home
            ? (home.NodeId, home.Node)
            : throw new Failure(
                ExitCode.Usage,
                $"No reachable node has the volumes of {owner}. Name a node with --to."
            );
    }
}
