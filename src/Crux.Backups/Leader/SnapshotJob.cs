using Crux.Backups.Repository;
using Crux.Backups.Rules;
using Crux.Backups.Sites;
using Crux.Node.Systems;
using Crux.Placement.Operations;
using Crux.Scheduling.Volumes;

namespace Crux.Backups.Leader;

/// <summary>Has one snapshot taken, and records the result.</summary>
internal sealed class SnapshotJob(NodeContext node, TargetStore targets, PartStore parts, Action<JobNews> tell)
{
    private readonly BackupReporter _reporter = new(node.Loggers);

    private long NowMs => node.Clock.Time.GetUtcNow().ToUnixTimeMilliseconds();

    public async Task<JobNews> RunAsync(string subject, CancellationToken cancellationToken)
    {
        var bindings = SiteSubjects.BindingsOf(await new IntentReader(node).ReadAsync(cancellationToken), subject).ToList();
        if (subject != BackupKeys.Site && bindings.Count == 0)
            throw new BackupException($"{subject} has no volume. 'crux volume ls' lists them.");
        if ((await parts.ReadAsync(cancellationToken)) is not ({ }, var records))
            throw new BackupException(TargetStore.NoTarget);
        try
        {
            var restic = await targets.OpenAsync(cancellationToken);
            // A cleanup that was killed has left a lock that stops all backups.
            if (records.GetValueOrDefault(subject)?.Problem.Contains("locked", StringComparison.Ordinal) == true)
                await restic.RemoveStaleLocksAsync(node.Clock.Time.GetUtcNow(), cancellationToken);
            var result = subject == BackupKeys.Site
                ? await new SiteWriter(node, restic, tell).WriteAsync(cancellationToken)
                : await AskNodeAsync(subject, bindings[0].Binding, cancellationToken);
            await parts.ChangeAsync(subject, record => NoteSuccess(record, result), cancellationToken);
            _reporter.Taken(subject, result.Snapshot.Id);
            return result;
        }
        catch (Exception problem) when (JobCalls.IsExpected(problem) && !cancellationToken.IsCancellationRequested)
        {
            var reason = JobCalls.Describe(problem);
            _reporter.Failed(subject, reason);
            await parts.ChangeAsync(subject, record => (record.Problem, record.AttemptUnixMs) = (reason, NowMs), cancellationToken);
            throw new BackupException(reason);
        }
    }

    private Task<JobNews> AskNodeAsync(string subject, Intent.VolumeBinding binding, CancellationToken cancellationToken) =>
        NodeJobs.RunAsync(node, VolumeBook.NodeOf(binding), binding.Node, new() { Snapshot = subject }, tell, cancellationToken);

    // A site without some of its files is worth having, and is still a failure.
    private void NoteSuccess(PartRecord record, JobNews result)
    {
        record.Newest = result.Snapshot;
        record.Count++;
        record.Problem = string.Join(' ', result.Warnings);
        record.AttemptUnixMs = NowMs;
        record.NeedsCleanup = true;
    }
}
