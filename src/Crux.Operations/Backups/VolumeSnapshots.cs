using Crux.Backups;
using Crux.Backups.Repository;
using Crux.Contracts.Instances;
using Crux.Operations.Services;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Operations.Backups;

/// <summary>Takes, lists and restores snapshots. Each has all volumes of one instance.</summary>
public static class VolumeSnapshots
{
    public static async Task<Outcome<List<Snapshot>>> TakeAsync(
        Session session,
        string volume,
        CancellationToken cancellationToken
    )
    {
        var client = new BackupClient(session, cancellationToken);
        var taken = (await client.RunAsync(new() { Snapshot = OwnerOf(volume) })).Snapshot;
        return new([taken], taken.MissingFiles == 0 ? ExitCode.Ok : ExitCode.No);
    }

    public static async Task<Outcome<List<Snapshot>>> ListAsync(
        Session session,
        string? volume,
        CancellationToken cancellationToken
    )
    {
        var client = new BackupClient(session, cancellationToken);
        var snapshots = await client.ListAsync(volume is null ? "" : OwnerOf(volume));
        return snapshots.FindAll(it => it.Subject != BackupKeys.Site);
    }

    public static async Task<Outcome<RecoveredVolumes>> RestoreAsync(
        Session session,
        VolumeRecovery recovery,
        CancellationToken cancellationToken
    )
    {
        var client = new BackupClient(session, cancellationToken);
        var (subject, owner) = (OwnerOf(recovery.Volume), OwnerOf(recovery.Owner ?? recovery.Volume));
        using var key = OperatorOrders.Read(session.KeyPath);
        await client.GetFlockIdAsync();
        var state = await client.GetStateAsync();
        var node = await ChooseNodeAsync(client, state, recovery.Node, owner, subject);
        var snapshot = Choose(session, await client.ListAsync(subject), subject, recovery.SnapshotId, state.Flock);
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

        return new(new(snapshot, owner, node.Name), result.IsPartial ? ExitCode.No : ExitCode.Ok);
    }

    private static string OwnerOf(string text) =>
        VolumeId.TryParse(text, out var id) || VolumeId.TryParse($"{text}.any", out id)
            ? id.Owner
            : throw new Failure(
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
