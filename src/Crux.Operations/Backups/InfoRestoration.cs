using Crux.Backups.Rules;
using Crux.Node.Security;
using Crux.Operations.Info;
using Crux.Operations.Manifests;
using Crux.Store;
using Crux.Store.Recovery;
using Crux.Store.Wire;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Operations.Backups;

/// <summary>Replaces group info with a backup.</summary>
public static class InfoRestoration
{
    private const int PartBytes = 256 << 10;

    public static async Task<Outcome<InfoBackupJson>> RunAsync(
        Session session,
        InfoReplacement replacement,
        CancellationToken cancellationToken
    )
    {
        var (node, (path, isForced, holds)) = (session.Node, replacement);
        using var root = await FlockRootKey.ReadAsync(node, session.KeyPath, cancellationToken);
        var (flock, info, backup) = (
            (await node.GetAuthorityAsync(cancellationToken)).Reply,
            new Store.Wire.Info.InfoClient(node.Invoker),
            Load(path)
        );
        if (backup.FlockId != $"{flock.Bloc}/{flock.Flock}" || backup.RootKey != flock.OperatorKey)
            throw new Failure(
                ExitCode.Refused,
                $"{path} is a backup of another flock ({backup.FlockId}). Its signatures and secrets need the same bloc, name and root key."
            );
        if (session.Caller.CanConfirm && !isForced)
            session.Caller.Log("Looking for the present store...");
        var present = await info.GetStatusAsync(new() { Local = isForced }, node.WithinElection(cancellationToken));
        if (present.Problem.Length == 0 && !isForced)
        {
            throw new Failure(
                ExitCode.Refused,
                $"The store works, and is at revision {present.Revision}. The backup is from {Words.At(backup.TakenUnixMs)}, at revision {backup.Revision}. Add --force to replace the store with it."
            );
        }
        var restored = backup.Clone();
        var known = await PresentInfo.ReadAsync(node, cancellationToken);
        var limited = new RestoredAccess(root, OperatorOrders.RosterOf(flock)).Limit(
            restored,
            known.Items,
            known.Revision
        );
        var isUnclaimed = ClaimRules.Withdraw(restored, known.IsWhole ? known.Items : null, Words.Hex(flock.Lineage));
        if (holds)
            BackupItems.AddHold(restored, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
        else
        {
            await RestoreReview.ConfirmAsync(session, backup, cancellationToken);
        }

        // Before the store changes, so that no application finds its secrets locked.
        var locked = await TryUnlockAsync(node, root, backup, cancellationToken);
        var order = RestoreOrders.Sign(root, flock.Lineage, backup, present, DateTimeOffset.UtcNow);
        var revision = await UploadAsync(session, info, restored, order, cancellationToken);
        var done = InfoExports.JsonOf(path, backup, revision);
        session.Report(
            $"Restored {InfoExports.CountOf(done)} from {done.TakenAt}. Revisions continue from {revision}."
        );
        session.Warn(locked);
        session.Warn(limited ?? "");
        if (!known.IsWhole)
            session.Warn(
                "No store node answered, so keys and permissions that were removed after the backup may be valid again. Remove them once more."
            );
        if (isUnclaimed)
            session.Warn($"{ClaimRules.Unclaimed} {ClaimRules.Advice}");
        session.Warn(
            holds
                ? "The scheduler is on hold. 'crux hold' shows what a release would do, and 'crux hold release' does it."
                : ""
        );
        return await AwaitKeepersAsync(
            session,
            new(done, locked.Length == 0 ? ExitCode.Ok : ExitCode.No),
            cancellationToken
        );
    }

    /// <summary>Replaces the store, with a hold. Returns a warning, which is empty if all secrets are usable.</summary>
    public static async Task<string> RestoreHeldAsync(
        Session session,
        OperatorKey root,
        Backup backup,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;
        var (flock, info) = (
            (await node.GetAuthorityAsync(cancellationToken)).Reply,
            new Store.Wire.Info.InfoClient(node.Invoker)
        );
        var present = await info.GetStatusAsync(new() { Local = true }, node.WithinElection(cancellationToken));
        var locked = await TryUnlockAsync(node, root, backup, cancellationToken);
        var order = RestoreOrders.Sign(root, flock.Lineage, backup, present, DateTimeOffset.UtcNow);
        BackupItems.AddHold(backup, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
        await UploadAsync(session, info, backup, order, cancellationToken);
        await InfoKeepers.WaitAsync(session, status => !status.Changing, cancellationToken);
        return locked;
    }

    // The store is replaced by now, so the caller gets the result however the wait ends.
    private static async Task<Outcome<InfoBackupJson>> AwaitKeepersAsync(
        Session session,
        Outcome<InfoBackupJson> restored,
        CancellationToken cancellationToken
    )
    {
        try
        {
            if (
                await InfoKeepers.WaitAsync(session, status => !status.Changing, cancellationToken)
                is not { Keepers.Count: not 1 }
            )
                session.Warn("The store is on fewer than 3 nodes so far, so keep the backup. See 'crux info status'.");
            return restored;
        }
        catch (Exception) when (cancellationToken.IsCancellationRequested)
        {
            return restored with { ExitCode = ExitCode.Interrupted };
        }
        catch (RpcException problem)
        {
            var (code, message) = NodeErrors.Explain(problem, session.Options, new("info restore"));
            return new(restored.Value, code, message);
        }
    }

    /// <summary>Returns a warning, which is empty if all secrets are usable.</summary>
    private static async Task<string> TryUnlockAsync(
        NodeConnection node,
        OperatorKey root,
        Backup backup,
        CancellationToken cancellationToken
    )
    {
        try
        {
            return SecretUnlocking.WarningOf(
                await SecretUnlocking.GiveKeysAsync(node, root, backup.Items, cancellationToken)
            );
        }
        catch (RpcException problem) when (problem.StatusCode == StatusCode.FailedPrecondition)
        {
            return $"The secrets may still be locked. {problem.Status.Detail} Then run 'crux secret unlock'.";
        }
    }

    private static async Task<long> UploadAsync(
        Session session,
        Store.Wire.Info.InfoClient info,
        Backup backup,
        ByteString order,
        CancellationToken cancellationToken
    )
    {
        BackupItems.VoidReplicas(backup);
        using var progress = session.StartProgress();
        using var call = info.Restore(InfoExports.Transfer(session, cancellationToken));
        var total = backup.CalculateSize();
        for (var (done, sent) = (0, 0L); done < backup.Items.Count; progress.Show("Sent", sent, total))
        {
            var part = new RestorePart();
            for (
                var start = sent;
                done < backup.Items.Count && sent - start < PartBytes;
                sent += backup.Items[done++].CalculateSize()
            )
                part.Items.Add(backup.Items[done]);
            await call.RequestStream.WriteAsync(part, cancellationToken);
        }
        await call.RequestStream.WriteAsync(new RestorePart { Order = order }, cancellationToken);
        await call.RequestStream.CompleteAsync();
        return (await call).Revision;
    }

    private static Backup Load(string path)
    {
        try
        {
            // A pipe has no length.
            using var file = File.OpenRead(path);
            var bytes = new byte[Math.Min(file.CanSeek ? file.Length : long.MaxValue, BackupCodec.MaxBytes) + 1];
            var length = file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
            return length <= BackupCodec.MaxBytes
                ? BackupCodec.Read(bytes.AsSpan(0, length))
                : throw new InvalidDataException($"it is larger than {InfoLimits.MaxStoreBytes >> 20} MiB");
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            throw new Failure(
                ExitCode.Refused,
                $"{path} can't be restored: {problem.Message.TrimEnd('.')}. Use a file from 'crux info backup'."
            );
        }
    }
}
