using Crux.Backups.Repository;
using Crux.Backups.Rules;
using Crux.Backups.Sites;
using Crux.Intent;
using Crux.Node.Systems;
using Crux.Pastiche.Hosting;
using Crux.Placement.Operations;
using Crux.Placement.Proctor;
using Crux.Scheduling.Volumes;
using Crux.Store;

namespace Crux.Backups.Leader;

/// <summary>Has one snapshot taken, and records the result.</summary>
internal sealed class SnapshotJob(
    NodeContext node,
    IGroupInfo info,
    PasticheSystem pastiche,
    ProctorSystem proctor,
    TargetStore targets,
    PartStore parts,
    StaleLocks locks,
    NodeJobs nodes,
    Action<JobNews> tell
)
{
    private readonly BackupReporter _reporter = new(node.Loggers);
    private volatile bool _hasFrozen;

    private long NowMs => node.Clock.Time.GetUtcNow().ToUnixTimeMilliseconds();

    public async Task<JobNews> RunAsync(string subject, SnapshotCause cause, CancellationToken cancellationToken)
    {
        var catalog = await new IntentReader(node, info).ReadCatalogAsync(cancellationToken);
        var saved = MountRules.SavedOf(catalog, subject);
        var mounts = MountRules.BindingsOf(catalog.Intent, subject).Where(it => saved.ContainsKey(it.Id.Name));
        var bindings = SiteSubjects.BindingsOf(catalog.Intent, subject).Concat(mounts).ToList();
        if (subject != BackupKeys.Site && bindings.Count == 0)
            throw new BackupException(
                $"{subject} has no volume, and no mount whose line says 'snapshot'. See 'crux volume ls'."
            );
        var target = (await parts.ReadAsync(cancellationToken)).Target
            ?? throw new BackupException(TargetStore.NoTarget);
        var flock = await targets.GetFlockAsync(cancellationToken);
        // Here too, so that the refusal is not recorded as a failed backup.
        if (!ClaimRules.MayWrite(target, flock))
            throw new BackupException($"{ClaimRules.Unclaimed} {ClaimRules.Advice}");

        var labels = new Snapshot
        {
            Subject = subject,
            Flock = flock,
            IsExtra = cause == SnapshotCause.Extra,
            IsManual = cause == SnapshotCause.Command,
        };
        try
        {
            var restic = await targets.OpenForWritingAsync(cancellationToken);
            // Before the snapshot, so that a change during it leads to another.
            var digest = subject == BackupKeys.Site ? await AccessDigest.ReadAsync(node, info, cancellationToken) : 0;
            var result = await DespiteStaleLocksAsync(
                restic,
                () =>
                    subject == BackupKeys.Site
                        ? new SiteWriter(node, info, pastiche, proctor, restic, tell).WriteAsync(
                            labels,
                            cancellationToken
                        )
                        : AskNodeAsync(restic, labels, bindings[0].Binding, cancellationToken),
                cancellationToken
            );
            await parts.ChangeAsync(subject, record => NoteSuccess(record, result, digest), cancellationToken);
            _reporter.Taken(subject, result.Snapshot.Id);
            return result;
        }
        catch (Exception problem) when (JobCalls.IsExpected(problem) && !cancellationToken.IsCancellationRequested)
        {
            var reason = JobCalls.Describe(problem);
            _reporter.Failed(subject, reason);
            await parts.ChangeAsync(subject, record => NoteFailure(record, reason), cancellationToken);
            throw new BackupException(reason);
        }
    }

    // A cleanup that was killed has left a lock that stops all backups.
    private async Task<JobNews> DespiteStaleLocksAsync(
        Restic restic,
        Func<Task<JobNews>> take,
        CancellationToken cancellationToken
    )
    {
        try
        {
            return await take();
        }
        catch (Exception problem) when (JobCalls.IsExpected(problem) && Restic.IsAboutLock(JobCalls.Describe(problem)))
        {
            // Another snapshot may have removed it, and hold a shared lock by now.
            await locks.RemoveAsync(restic, cancellationToken);
            return await take();
        }
    }

    private async Task<JobNews> AskNodeAsync(
        Restic restic,
        Snapshot labels,
        VolumeBinding binding,
        CancellationToken cancellationToken
    )
    {
        var member = JobCalls.FindLive(node, VolumeBook.NodeOf(binding))
            ?? throw new BackupException($"The node {binding.Node} is away.");
        tell(new() { Step = "Opening the repository" });
        await using var session = await nodes.OpenAsync(restic, mayAdd: true, cancellationToken);
        var result = await nodes.RunAsync(
            session,
            member,
            new() { Snapshot = labels.Subject },
            Follow,
            cancellationToken
        );

        tell(new() { Step = "Writing the receipt" });
        // Retention goes by these fields, so the node has no say in them.
        var described = new Snapshot(result.Snapshot)
        {
            Subject = labels.Subject,
            Flock = labels.Flock,
            IsExtra = labels.IsExtra,
            IsManual = labels.IsManual,
            Node = member.Name,
        };
        if (!described.TreeHash.All(char.IsAsciiHexDigit) || !described.Volumes.All(NameRules.Holds))
            throw new BackupException($"{member.Name} has described its snapshot wrongly.");
        var confirmed = await session.ConfirmAsync(described, result.RawLinks.Memory, cancellationToken);
        return new() { Snapshot = confirmed, Warnings = { result.Warnings } };

        void Follow(JobNews news)
        {
            _hasFrozen |= news.HasFrozen;
            tell(news);
        }
    }

    private void NoteFailure(PartRecord record, string reason)
    {
        record.Problem = reason;
        record.AttemptUnixMs = NowMs;
        record.CostlyFailures += _hasFrozen ? 1 : 0;
    }

    // A snapshot without some of its files is worth having, and is still a failure.
    private void NoteSuccess(PartRecord record, JobNews result, ulong digest)
    {
        var warnings = string.Join(' ', result.Warnings);
        record.Newest = result.Snapshot;
        record.Count++;
        record.Problem = result.Snapshot.MissingFiles > 0 ? warnings : "";
        record.Note = result.Snapshot.MissingFiles > 0 ? "" : warnings;
        record.CostlyFailures = result.Snapshot is { MissingFiles: > 0, Subject: not BackupKeys.Site }
            ? record.CostlyFailures + 1
            : 0;
        record.AccessDigest = digest;
        record.AttemptUnixMs = NowMs;
        record.NeedsCleanup = true;
    }
}
