using System.CommandLine;
using Crux.Backups.Rules;
using Crux.Cli.Files;
using Crux.Cli.Manifests;
using Crux.Cli.Text;
using Crux.Node.Security;
using Crux.Plumbing;
using Crux.Store;
using Crux.Store.Recovery;
using Crux.Store.Wire;
using Google.Protobuf;
using Grpc.Core;
using Command = System.CommandLine.Command;

namespace Crux.Cli.Info;

/// <summary><c>crux info backup</c> and <c>restore</c>.</summary>
internal static class InfoBackupCommands
{
    private const int PartBytes = 256 << 10;

    private static readonly TimeSpan TransferLimit = TimeSpan.FromMinutes(10);

    public static Command CreateBackup(Terminal terminal, GlobalOptions options)
    {
        var file = UnsetVariable.Refuse(new Argument<string>("FILE") { Description = "The file to write" });
        var salvage = new Option<bool>("--salvage")
        {
            Description = "Without a majority: read the most advanced keeper that is left",
        };
        var force = new Option<bool>("--force") { Description = "Replace FILE if it exists" };
        return new TaughtCommand(
            "backup",
            "Writes all of group info to a file, at one revision. Secrets stay encrypted."
        )
        {
            Arguments = { file },
            Options = { salvage, force },
            Examples =
            [
                ("crux info backup prod.backup", "while the store runs"),
                ("crux info backup rest.backup --salvage", "after most keepers are lost"),
            ],
        }.Connecting(terminal, options, (run, node, stop) =>
            BackUpAsync(
                run,
                node,
                run.Parsed.GetValue(file)!,
                run.Parsed.GetValue(salvage),
                run.Parsed.GetValue(force),
                stop
            )
        );
    }

    public static Command CreateRestore(Terminal terminal, GlobalOptions options)
    {
        var file = UnsetVariable.Refuse(
            new Argument<string>("FILE") { Description = "A file from 'crux info backup'" }
        );
        var force = new Option<bool>("--force")
        {
            Description = "Also if the store still works; what was written since the backup is lost",
        };
        var hold = new Option<bool>("--hold")
        {
            Description = "Stop nothing and run no job until 'crux hold release'. The default",
        };
        var noHold = new Option<bool>("--no-hold")
        {
            Description = "Run the backup's lists and unfinished jobs at once, and stop all else",
        };
        return new TaughtCommand("restore", "Replaces group info with a backup. Needs the root key, and no keeper.")
        {
            Arguments = { file },
            Options = { force, hold, noHold },
            Examples =
            [
                ("crux info backup rest.backup --salvage", "first, if any keeper is left"),
                ("crux info restore rest.backup", "a new store; then see 'crux hold'"),
            ],
        }
            .Signing(options)
            .Connecting(terminal, options, (run, node, stop) =>
            {
                var parsed = run.Parsed;
                if (parsed.GetValue(hold) && parsed.GetValue(noHold))
                    throw new Failure(ExitCode.Usage, "--hold and --no-hold exclude each other. Leave one out.");
                var keyPath = parsed.GetValue(options.OperatorKey)!;
                return RestoreAsync(
                    run,
                    node,
                    parsed.GetValue(file)!,
                    keyPath,
                    parsed.GetValue(force),
                    !parsed.GetValue(noHold),
                    stop
                );
            });
    }

    /// <summary>Replaces the store, with a hold. Returns a warning, which is empty if all secrets are usable.</summary>
    public static async Task<string> RestoreHeldAsync(
        CommandRun run,
        NodeConnection node,
        OperatorKey root,
        Backup backup,
        CancellationToken cancellationToken
    )
    {
        var (flock, info) = (
            (await node.GetAuthorityAsync(cancellationToken)).Reply,
            new Store.Wire.Info.InfoClient(node.Invoker)
        );
        var present = await info.GetStatusAsync(new() { Local = true }, node.WithinElection(cancellationToken));
        var locked = await TryUnlockAsync(node, root, backup, cancellationToken);
        var order = RestoreOrders.Sign(root, flock.Lineage, backup, present, DateTimeOffset.UtcNow);
        BackupItems.AddHold(backup, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
        await UploadAsync(run, info, backup, order, cancellationToken);
        await InfoKeeperCommands.WaitAsync(run, node, status => !status.Changing, cancellationToken);
        return locked;
    }

    private static CallOptions Transfer(CommandRun run, CancellationToken cancellationToken) =>
        new(deadline: DateTime.UtcNow + TransferLimit + run.Timeout, cancellationToken: cancellationToken);

    private static async Task<int> BackUpAsync(
        CommandRun run,
        NodeConnection node,
        string path,
        bool salvages,
        bool replaces,
        CancellationToken cancellationToken
    )
    {
        if (Directory.Exists(path) || !Directory.Exists(Path.GetDirectoryName(Path.GetFullPath(path))))
            throw new Failure(ExitCode.Refused, $"{path} can't be written. Name a file in a folder that exists.");
        // A device such as /dev/stdout has no length, and the rename would replace it.
        if (File.Exists(path) && (!replaces || new FileInfo(path) is { Length: 0 } or { LinkTarget: not null }))
            throw new Failure(
                ExitCode.Refused,
                replaces
                    ? $"{path} is a link, a device or empty, and is not replaced. Name another file."
                    : $"{path} exists. Name another file, or add --force."
            );
        var (flock, info) = (
            (await node.GetAuthorityAsync(cancellationToken)).Reply,
            new Store.Wire.Info.InfoClient(node.Invoker)
        );
        var (listing, bytes) = (new Reply(), 0UL);
        using (var progress = new ProgressLine(run.Terminal))
        {
            using var call = salvages
                ? info.Salvage(new(), Transfer(run, cancellationToken))
                : info.List(new(), Transfer(run, cancellationToken));
            await foreach (var part in call.ResponseStream.ReadAllAsync(cancellationToken))
            {
                listing.MergeFrom(part);
                progress.Show($"Read {Words.Bytes(bytes += (ulong)part.CalculateSize())}");
            }
        }
        var backup = new Backup
        {
            FlockId = $"{flock.Bloc}/{flock.Flock}",
            RootKey = flock.OperatorKey,
            TakenUnixMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(),
            Revision = listing.Revision,
            Items = { listing.Items },
        };
        DurableFile.Replace(path, BackupCodec.Write(backup));
        run.Answer(
            () => JsonOf(path, backup, backup.Revision),
            screen => screen.Out.WriteLine($"Wrote {CountOf(backup)} at revision {backup.Revision} to {path}.")
        );
        if (Store.AuditKeys.AreLeftOut([.. listing.Items.Select(item => item.Key)]))
            run.Warn(
                "It lacks the entries of 'crux audit', which the role view can't read, so a restore loses them. Use the role operate."
            );
        if (salvages)
            run.Warn(
                $"This is the log of {listing.Leader?.Name}. It lacks any write that reached only the missing keepers, and may hold some that were never acknowledged."
            );
        if (BackupCodec.Fits(backup))
            return ExitCode.Ok;
        run.Warn(
            $"The backup holds more than {InfoLimits.MaxStoreBytes >> 20} MiB and can't be restored. Delete keys, and take another."
        );
        return ExitCode.No;
    }

    private static async Task<int> RestoreAsync(
        CommandRun run,
        NodeConnection node,
        string path,
        string keyPath,
        bool isForced,
        bool holds,
        CancellationToken cancellationToken
    )
    {
        using var root = await InfoCommand.ReadRootKeyAsync(node, keyPath, cancellationToken);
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
        if (run.Terminal.IsWatched && !isForced)
            await run.Terminal.Error.WriteLineAsync("Looking for the present store...");
        var present = await info.GetStatusAsync(
            new() { Local = isForced },
            node.WithinElection(cancellationToken)
        );
        if (present.Problem.Length == 0 && !isForced)
        {
            throw new Failure(
                ExitCode.Refused,
                $"Group info works, and is at revision {present.Revision}. The backup is from {Words.At(backup.TakenUnixMs)}, at revision {backup.Revision}. Add --force to replace the store with it."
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
            await RestoreReview.ConfirmAsync(run, node, backup, cancellationToken);
        }

        // Before the store changes, so that no application finds its secrets locked.
        var locked = await TryUnlockAsync(node, root, backup, cancellationToken);
        var order = RestoreOrders.Sign(root, flock.Lineage, backup, present, DateTimeOffset.UtcNow);
        var revision = await UploadAsync(run, info, restored, order, cancellationToken);
        run.Answer(
            () => JsonOf(path, backup, revision),
            screen =>
                screen.Out.WriteLine(
                    $"Restored {CountOf(backup)} from {Words.At(backup.TakenUnixMs)}. Revisions continue from {revision}."
                )
        );
        run.Warn(locked);
        run.Warn(limited ?? "");
        if (!known.IsWhole)
            run.Warn(
                "No keeper answered, so keys and permissions that were removed after the backup may be valid again. Remove them once more."
            );
        if (isUnclaimed)
            run.Warn($"{ClaimRules.Unclaimed} {ClaimRules.Advice}");
        run.Warn(
            holds
                ? "Proctor is on hold. 'crux hold' shows what a release would do, and 'crux hold release' does it."
                : ""
        );
        if (
            await InfoKeeperCommands.WaitAsync(run, node, status => !status.Changing, cancellationToken)
            is not { Keepers.Count: not 1 }
        )
            run.Warn("The store is on fewer than 3 nodes so far, so keep the backup. See 'crux info status'.");
        return locked.Length == 0 ? ExitCode.Ok : ExitCode.No;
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
            return SecretCommands.WarningOf(
                await SecretCommands.UnlockAsync(node, root, backup.Items, cancellationToken)
            );
        }
        catch (RpcException problem) when (problem.StatusCode == StatusCode.FailedPrecondition)
        {
            return $"The secrets may still be locked. {problem.Status.Detail} Then run 'crux secret unlock'.";
        }
    }

    private static async Task<long> UploadAsync(
        CommandRun run,
        Store.Wire.Info.InfoClient info,
        Backup backup,
        ByteString order,
        CancellationToken cancellationToken
    )
    {
        using var progress = new ProgressLine(run.Terminal);
        using var call = info.Restore(Transfer(run, cancellationToken));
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

    private static string CountOf(Backup backup) => backup.Items.Count == 1 ? "1 key" : $"{backup.Items.Count} keys";

    private static InfoBackupJson JsonOf(string path, Backup backup, long revision) =>
        new(Path.GetFullPath(path), Words.At(backup.TakenUnixMs), backup.Items.Count, revision);
}
