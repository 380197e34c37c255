using Crux.Backups;
using Crux.Backups.Repository;
using Crux.Backups.Rules;
using Crux.Backups.Sites;
using Crux.Machines.Registry;
using Crux.Node.Security;
using Crux.Operations.Info;
using Crux.Operations.Services;
using Crux.Plumbing;
using Crux.Store.Recovery;
using Grpc.Core;

namespace Crux.Operations.Backups;

/// <summary>The steps of <c>crux backup restore</c>. Each can be repeated, and has a connection of its own, with its own deadline.</summary>
public sealed class SiteRestore(Session session, SiteRecovery recovery)
{
    private const string HoldKey = "crux/placement/holds/store";

    private static readonly TimeSpan StoreLimit = TimeSpan.FromMinutes(1),
        Pause = TimeSpan.FromMilliseconds(250);

    private Restic _restic = null!;
    private TargetSecrets _secrets = null!;
    private SitePlan _plan = null!;
    private bool _resumes,
        _hasFailed;

    public static Task<Outcome<SiteRestoreJson>> RunAsync(
        Session session,
        SiteRecovery recovery,
        CancellationToken cancellationToken
    ) => new SiteRestore(session, recovery).RestoreAsync(cancellationToken);

    /// <summary>Only writes the backup's group info to a file. It needs no node.</summary>
    public static Task<Outcome<SiteRestoreJson>> ExportAsync(
        Session session,
        SiteRecovery recovery,
        CancellationToken cancellationToken
    ) => new SiteRestore(session, recovery).WriteInfoAsync(cancellationToken);

    private async Task<Outcome<SiteRestoreJson>> RestoreAsync(CancellationToken cancellationToken)
    {
        // Whose signatures count comes first, and the files before the records that name them.
        Func<BackupClient, Task>[] steps =
        [
            client => _plan.Authority.RestoreOperatorsAsync(client, session.KeyPath),
            client => _plan.Authority.RestoreShutOutAsync(client, session.KeyPath),
            client => _plan.Authority.RestoreRulesAsync(client, session.KeyPath, _plan.Members),
            client => _plan.Authority.RestoreAdmissionAsync(client, session.KeyPath),
            async client => _hasFailed |= !await new SiteNodes(client, session.KeyPath, _plan.Successors).TrySetAsync(),
            client => SiteFiles.RestoreAsync(client, _restic, _plan.Site),
            RestoreInfoAsync,
            SetTargetAsync,
            async client =>
                _hasFailed |= !await new SiteNodes(client, session.KeyPath, _plan.Successors).TryAssignAsync(),
            SiteS3Keys.ShareAsync,
            RestoreVolumesAsync,
        ];
        await PlanAsync(new(session, cancellationToken));
        try
        {
            foreach (var step in steps)
                await RunStepAsync(step, cancellationToken);
        }
        catch (Exception problem)
        {
            const string Advice = "The restore is not finished. Repeat the command to resume it.";
            if (
                !cancellationToken.IsCancellationRequested
                && NodeErrors.FailureOf(problem, session.Options, new("backup restore")) is { } failure
            )
                throw new Failure(failure.ExitCode, $"{failure.Message} {Advice}");
            session.Caller.Log(Advice);
            throw;
        }

        session.Warn(
            "The scheduler is on hold: services start, and jobs wait. See 'crux hold', and then run 'crux hold release'."
        );
        session.Warn($"{ClaimRules.Unclaimed} {ClaimRules.Advice}");
        return new(JsonOf(!_hasFailed), _hasFailed ? ExitCode.No : ExitCode.Ok);
    }

    private async Task RunStepAsync(Func<BackupClient, Task> step, CancellationToken cancellationToken)
    {
        using var inner = new Session(session.Options, session.Caller);
        await inner.ConnectAsync(cancellationToken);

        // The exit code is ignored: an order that not every member has heard yet gives "no", and holds.
        await inner.RunAsync(
            async () =>
            {
                await step(new(inner, cancellationToken));
                return ExitCode.Ok;
            },
            cancellationToken
        );
    }

    private async Task<(IReadOnlyList<Snapshot> All, SiteBackup Site)> OpenAsync(
        OperatorKey root,
        Func<Snapshot, bool> isDefault,
        CancellationToken cancellationToken
    )
    {
        (var target, _secrets) = recovery.Place.Read(session.Caller, root);
        _restic = new Restic(target, _secrets, "this machine");
        try
        {
            await _restic.ProbeAsync(cancellationToken);
        }
        catch (BackupException problem) when (problem.Message.Contains("wrong password", StringComparison.Ordinal))
        {
            throw new Failure(
                ExitCode.Refused,
                $"This key does not open {target.Repository}. Use the root key of the site that wrote it."
            );
        }
        catch (BackupException problem)
            when (problem.Message.Contains("not exist", StringComparison.Ordinal)
                || problem.Message.Contains("no such file", StringComparison.Ordinal)
            )
        {
            throw new Failure(
                ExitCode.Refused,
                $"There is no repository at {target.Repository}. Check the bucket and the prefix."
            );
        }
        var all = (await _restic.ListAsync(cancellationToken)).Complete;
        var chosen = all.LastOrDefault(it =>
            it.Subject == BackupKeys.Site
            && (recovery.SnapshotId is null ? isDefault(it) : SnapshotList.HasId(it, recovery.SnapshotId))
        )
            ?? throw new Failure(
                ExitCode.No,
                $"{target.Repository} has no {(recovery.SnapshotId is null ? "snapshot of an earlier" : "such snapshot of a")} site. Check the URL, and the id of --snapshot."
            );
        return (all, await SiteBackup.ReadAsync(_restic, chosen, cancellationToken));
    }

    private async Task<Outcome<SiteRestoreJson>> WriteInfoAsync(CancellationToken cancellationToken)
    {
        if (Path.Exists(recovery.ExportPath))
            throw new Failure(ExitCode.Refused, $"{recovery.ExportPath} exists. Name another file.");
        if (!Directory.Exists(Path.GetDirectoryName(Path.GetFullPath(recovery.ExportPath!))))
            throw new Failure(
                ExitCode.Refused,
                $"The folder of {recovery.ExportPath} does not exist. Create it first."
            );
        using var root = OperatorOrders.Read(session.KeyPath);
        var (all, site) = await OpenAsync(root, _ => true, cancellationToken);
        var newest = all.Last(it => it.Subject == BackupKeys.Site);
        if (newest.UnixMs > site.Snapshot.UnixMs)
            session.Warn(LimitAccess(site, await TryReadProvenAsync(newest, root, cancellationToken), root));
        DurableFile.Create(recovery.ExportPath!, BackupCodec.Write(site.Info));
        var text = $"Wrote the store from {BackupText.Describe(site.Snapshot)} to {recovery.ExportPath}.";
        return new SiteRestoreJson(SnapshotJson.Of(site.Snapshot), [text], false);
    }

    private async Task PlanAsync(BackupClient client)
    {
        var (node, token) = (client.Node, client.Cancellation);
        using var root = await FlockRootKey.ReadAsync(node, session.KeyPath, token);
        var lineage = (await node.GetAuthorityAsync(token)).Reply.Lineage;
        if (lineage.IsEmpty)
            throw new Failure(
                ExitCode.Refused,
                "The flock is not sealed. Run 'crux flock seal --expect N' when all new nodes have joined."
            );
        var flockId = await client.GetFlockIdAsync();
        var members = (await node.Operator.ListMembersAsync(new(), node.Within(token))).Members.Where(it =>
            !it.Unreachable
        );
        var resumed = await FindUnfinishedAsync(client);
        _resumes = resumed is not null;
        // Not a backup of this flock itself, which is empty.
        var (all, site) = await OpenAsync(
            root,
            it => _resumes ? it.Id == resumed : it.Flock != Words.Hex(lineage),
            token
        );
        if (_resumes && site.Snapshot.Id != resumed)
            throw new Failure(
                ExitCode.Refused,
                "This flock is being restored from another snapshot. Leave out --snapshot to resume that."
            );
        if (site.Info.FlockId != flockId)
            throw new Failure(
                ExitCode.Refused,
                $"The backup is of {site.Info.FlockId}, and this is {flockId}. Start the nodes with its flock file."
            );
        var newest = all.LastOrDefault(it => it.Subject == BackupKeys.Site && it.Flock != Words.Hex(lineage))
            ?? site.Snapshot;
        // By what was chosen, and not by --snapshot, which a command that resumes may lack.
        var isOlder = newest.UnixMs > site.Snapshot.UnixMs;
        var usable = all.Where(it => (recovery.SnapshotId is null && !isOlder) || it.UnixMs <= site.Snapshot.UnixMs)
            .ToList();
        var authority = SiteAuthority.Of(site.Contents, root.PublicKey);
        var later = isOlder ? await TryReadProvenAsync(newest, root, token) : null;
        if (later is not null)
            authority = authority.LimitedBy(SiteAuthority.Of(later.Contents, root.PublicKey));
        _plan = new(site, authority, usable, [.. members]) { Caveat = isOlder ? LimitAccess(site, later, root) : null };
        if (
            members.FirstOrDefault(member => _plan.Authority.ShutOut.ContainsKey(NodeId.Read(member.NodeId.Span))) is
            { } barred
        )
            throw new Failure(
                ExitCode.Refused,
                $"The site had shut {barred.Name} out. Revoke it here too, or give it a new identity."
            );
        foreach (var line in _plan.Describe())
            session.Report(OneLine.Of(line));
        if (!_plan.Authority.IsProven && !recovery.AcceptsUnsigned)
            throw Decline(
                "No signature of the root key covers the backup's operators or rules. If they are right, add --accept-unsigned."
            );
        if (!recovery.IsConfirmed && !await AskAsync(token))
            throw Decline("Nothing was restored. Add --yes to follow this plan.");
        await FindUnfinishedAsync(client);
    }

    /// <summary>Takes out of an older snapshot's group info what the newest has shut out, and says what that means.</summary>
    private static string LimitAccess(SiteBackup site, SiteBackup? newest, OperatorKey root)
    {
        if (newest is null)
            return "The site's newest snapshot can't be used, so all keys and nodes that were revoked after this one are valid again.";

        var operators = SiteAuthority.Of(newest.Contents, root.PublicKey).Operators;
        var limited = new RestoredAccess(root, operators).Limit(site.Info, newest.Info.Items, newest.Info.Revision);
        return $"Operators, nodes and keys that were revoked later stay revoked. {limited}".TrimEnd();
    }

    private async Task<SiteBackup?> TryReadProvenAsync(
        Snapshot snapshot,
        OperatorKey root,
        CancellationToken cancellationToken
    )
    {
        try
        {
            var site = await SiteBackup.ReadAsync(_restic, snapshot, cancellationToken);
            return SiteAuthority.Of(site.Contents, root.PublicKey).IsProven ? site : null;
        }
        catch (Exception problem) when (problem is BackupException or Failure)
        {
            return null;
        }
    }

    /// <summary>The snapshot of a restore that has begun here; null if the flock is unused.</summary>
    private static async Task<string?> FindUnfinishedAsync(BackupClient client)
    {
        var info = new Store.Wire.Info.InfoClient(client.Node.Invoker);
        var items = (
            await RetryAsync(client, () => info.ListAllAsync("", client.Node.WithinElection(client.Cancellation)))
        ).Items;
        if (
            items.Any(item => item.Key == HoldKey)
            && items.FirstOrDefault(item => item.Key == BackupKeys.Restored) is { } marker
        )
            return marker.Value.ToStringUtf8();
        var used = items.FirstOrDefault(SiteBackup.IsUse)?.Key;
        return used is null
            ? null
            : throw new Failure(
                ExitCode.Refused,
                $"This flock is in use: it has {used}. A site is restored to new nodes only. "
                    + "Here, use 'crux volume restore', or --export and 'crux info restore'."
            );
    }

    // Group info and proctor need a few seconds after a seal and after a restore.
    private static async Task<T> RetryAsync<T>(BackupClient client, Func<Task<T>> ask)
    {
        for (var end = DateTime.UtcNow + StoreLimit; ; await Task.Delay(Pause, client.Cancellation))
        {
            try
            {
                return await ask();
            }
            catch (RpcException problem)
                when (problem.StatusCode == StatusCode.FailedPrecondition && DateTime.UtcNow < end)
            {
                // The last one is shown.
            }
        }
    }

    private async Task RestoreInfoAsync(BackupClient client)
    {
        if (_resumes)
            return;
        using var root = OperatorOrders.Read(session.KeyPath);
        await client.GetFlockIdAsync();
        // Once more, because the files may have taken hours.
        await FindUnfinishedAsync(client);
        var present = await new Store.Wire.Info.InfoClient(client.Node.Invoker).ListAllAsync(
            "",
            client.Node.WithinElection(client.Cancellation)
        );
        var info = _plan.Site.ForNewNodes(present.Items);
        // This may be a trial, while the site itself goes on writing to the target.
        ClaimRules.Withdraw(info, present.Items, flock: "");
        var locked = await InfoRestoration.RestoreHeldAsync(client.Session, root, info, client.Cancellation);
        session.Warn(locked);
        _hasFailed |= locked.Length > 0;
    }

    // The bucket may have another address or other keys by now.
    private async Task SetTargetAsync(BackupClient client)
    {
        using var root = OperatorOrders.Read(session.KeyPath);
        await client.GetFlockIdAsync();
        var target = _plan.Site.Target
            ?? new()
            {
                Schedule = BackupTargets.DefaultSchedule,
                Zone = "UTC",
                Keep = BackupTargets.DefaultKeep,
            };
        target.Repository = _restic.Target.Repository;
        target.Region = _restic.Target.Region;
        await RetryAsync(client, () => client.GetStateAsync());
        await BackupTargets.StoreAsync(client, root, target, _secrets);
    }

    private async Task RestoreVolumesAsync(BackupClient client)
    {
        using var root = OperatorOrders.Read(session.KeyPath);
        await client.GetFlockIdAsync();
        var lost = (await client.GetStateAsync())
            .Parts.Where(part => part.NodeIsAway)
            .Select(part => part.Subject)
            .ToHashSet();
        foreach (
            var (owner, snapshot, node) in _plan.Volumes.Where(it =>
                it.Snapshot is not null && (!_resumes || lost.Contains(it.Owner))
            )
        )
        {
            try
            {
                var order = new RestoreOrder
                {
                    Snapshot = snapshot!.Id,
                    Subject = owner,
                    Owner = owner,
                    NodeId = node.NodeId,
                    IsLost = true,
                };
                _hasFailed |= (await client.RestoreAsync(root, order, owner)).IsPartial;
            }
            catch (RpcException problem) when (problem.StatusCode == StatusCode.FailedPrecondition)
            {
                session.Warn(
                    $"{owner} is not restored, and waits. {problem.Status.Detail} Repeat this command before 'crux hold release', or use 'crux volume restore'."
                );
                _hasFailed = true;
            }
        }
    }

    private async Task<bool> AskAsync(CancellationToken cancellationToken) =>
        session.Caller is { CanConfirm: true, IsProgram: false } caller
        && await caller.ConfirmAsync("Restore the site?", cancellationToken);

    private Failure Decline(string reason) => new(ExitCode.No, reason) { Details = JsonOf(isRestored: false) };

    private SiteRestoreJson JsonOf(bool isRestored) =>
        new(SnapshotJson.Of(_plan.Site.Snapshot), [.. _plan.Describe()], isRestored);
}
