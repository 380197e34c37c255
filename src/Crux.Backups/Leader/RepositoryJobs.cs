using System.Net;
using System.Net.Sockets;
using Crux.Backups.Repository;
using Crux.Backups.Rules;
using Crux.Backups.Sites;
using Crux.Node.Systems;
using Crux.Placement.Operations;
using Crux.Store;

namespace Crux.Backups.Leader;

/// <summary>The leader's work on the repository as a whole.</summary>
internal sealed class RepositoryJobs(
    NodeContext node,
    IGroupInfo info,
    TargetStore targets,
    PartStore parts,
    StaleLocks locks,
    NodeJobs nodes,
    Action<JobNews> tell
)
{
    /// <summary>Deleting unused data reads the whole index and rewrites packs, so it is done at most this often.</summary>
    private const long PrunePeriodMs = 20 * 3_600_000;

    private DateTimeOffset Now => node.Clock.Time.GetUtcNow();

    public async Task<JobNews> SetTargetAsync(NewTarget wanted, CancellationToken cancellationToken)
    {
        tell(new() { Step = "Opening the repository" });
        var restic = targets.Open(wanted);
        await restic.PrepareAsync(cancellationToken);
        // Volumes take another way there than the leader's own restic, and it must work too.
        await (await nodes.OpenAsync(restic, mayAdd: false, cancellationToken)).DisposeAsync();
        var inventory = await restic.ListAsync(cancellationToken);
        var doubt = await FindDoubtAsync(restic.Target, cancellationToken);
        var (before, records) = await parts.ReadAsync(cancellationToken);
        var isSame = before is not null && targets.Check(before.Document)?.Repository == restic.Target.Repository;
        var flock = await targets.GetFlockAsync(cancellationToken);
        var writer = ClaimRules.WriterOf(isSame ? before : null, inventory, flock);
        // First, so that no record ever tells of a snapshot that the new target lacks.
        if (!isSame)
        {
            foreach (var part in records.Keys)
                await parts.RemoveAsync(part, cancellationToken);
        }
        await targets.ReplaceAsync(wanted, doubt, writer, cancellationToken);
        await MatchAsync(inventory, cancellationToken);
        return new()
        {
            Warnings =
            {
                doubt.Length == 0 ? [] : new[] { $"The backups may be lost together with the flock. {doubt}" },
            },
        };
    }

    public async Task<JobNews> ClaimTargetAsync(CancellationToken cancellationToken)
    {
        await targets.ClaimAsync(cancellationToken);
        return new();
    }

    public async Task<JobNews> RemoveTargetAsync(CancellationToken cancellationToken)
    {
        await targets.ReplaceAsync(wanted: null, doubt: "", writer: "", cancellationToken);
        return new();
    }

    public async Task<JobNews> ForgetAsync(string id, CancellationToken cancellationToken)
    {
        var restic = await targets.OpenForWritingAsync(cancellationToken);
        if (
            (await restic.ListAsync(cancellationToken)).Complete.Where(it => SnapshotList.HasId(it, id)).ToList()
            is not [var snapshot]
        )
            throw new BackupException("That is not the id of one snapshot. 'crux backup ls' lists them.");
        await locks.RemoveAsync(restic, cancellationToken);
        await restic.ForgetAsync([snapshot], cancellationToken);
        await MatchAsync(await restic.ListAsync(cancellationToken), cancellationToken);
        return new() { Snapshot = snapshot };
    }

    public async Task<JobNews> VerifyAsync(CancellationToken cancellationToken)
    {
        var restic = await targets.OpenForReadingAsync(cancellationToken);
        var (_, records) = await parts.ReadAsync(cancellationToken);
        await restic.ProbeAsync(cancellationToken);
        return await RecordAsync(BackupKeys.Verify, VerifyAllAsync, cancellationToken);

        async Task<JobNews> VerifyAllAsync()
        {
            var complete = (await restic.ListAsync(cancellationToken)).Complete;
            var lost = records
                .Values.Select(record => record.Newest)
                .FirstOrDefault(it => it is not null && complete.All(other => other.Id != it.Id));
            if (lost is not null)
                throw new BackupException(
                    $"The repository no longer has the snapshot {SnapshotList.ShortId(lost)} of {lost.Subject}. Take a new one."
                );
            await restic.CheckAsync(
                line => tell(new() { Step = $"Reading everything back: {line}" }),
                cancellationToken
            );
            if (complete.LastOrDefault(it => it.Subject == BackupKeys.Site) is { } site)
                await SiteBackup.ReadAsync(restic, site, cancellationToken);
            await parts.ChangeAsync(
                BackupKeys.Verify,
                record => record.SuccessUnixMs = Now.ToUnixTimeMilliseconds(),
                cancellationToken
            );
            return new() { Verified = complete.Count };
        }
    }

    /// <summary>Deletes the snapshots that new ones have made surplus. No other job may run.</summary>
    public Task<JobNews> CleanUpAsync(List<Subject> subjects, CancellationToken cancellationToken) =>
        RecordAsync(
            BackupKeys.Cleanup,
            async () =>
            {
                var restic = await targets.OpenForWritingAsync(cancellationToken);
                var (_, records) = await parts.ReadAsync(cancellationToken);
                var due = subjects.FindAll(subject => records.GetValueOrDefault(subject.Name)?.NeedsCleanup == true);
                var inventory = await restic.ListAsync(cancellationToken);
                List<Snapshot> surplus =
                [
                    .. due.SelectMany(it => RetentionRules.Surplus(inventory, records[it.Name], it.Settings.Keep)),
                ];
                if (surplus.Count > 0)
                {
                    await locks.RemoveAsync(restic, cancellationToken);
                    await restic.ForgetAsync(surplus, cancellationToken);
                }
                var left = inventory with { Complete = [.. inventory.Complete.Except(surplus)] };
                await parts.MatchAsync(due.Select(subject => subject.Name), left, cancellationToken);
                var prunedMs = records.GetValueOrDefault(BackupKeys.Cleanup)?.SuccessUnixMs ?? 0;
                if (surplus.Count > 0 && Now.ToUnixTimeMilliseconds() > prunedMs + PrunePeriodMs)
                {
                    await restic.PruneAsync(cancellationToken);
                    await parts.ChangeAsync(
                        BackupKeys.Cleanup,
                        record => record.SuccessUnixMs = Now.ToUnixTimeMilliseconds(),
                        cancellationToken
                    );
                }
                foreach (var subject in due)
                    await parts.ChangeAsync(subject.Name, record => record.NeedsCleanup = false, cancellationToken);
                return new();
            },
            cancellationToken
        );

    private async Task<JobNews> RecordAsync(string part, Func<Task<JobNews>> work, CancellationToken cancellationToken)
    {
        try
        {
            var result = await work();
            await NoteAsync("");
            return result;
        }
        catch (Exception problem) when (JobCalls.IsExpected(problem) && !cancellationToken.IsCancellationRequested)
        {
            new BackupReporter(node.Loggers).Failed(part, JobCalls.Describe(problem));
            await NoteAsync(JobCalls.Describe(problem));
            throw;
        }

        Task NoteAsync(string problem) =>
            parts.ChangeAsync(
                part,
                record => (record.Problem, record.AttemptUnixMs) = (problem, Now.ToUnixTimeMilliseconds()),
                cancellationToken
            );
    }

    private async Task MatchAsync(SnapshotList inventory, CancellationToken cancellationToken)
    {
        var owners = SiteSubjects
            .AllBindingsOf(await new IntentReader(node, info).ReadAsync(cancellationToken))
            .Select(it => it.Id.Owner);
        await parts.MatchAsync(owners.Distinct().Append(BackupKeys.Site), inventory, cancellationToken);
    }

    private async Task<string> FindDoubtAsync(Target target, CancellationToken cancellationToken)
    {
        if (TargetRules.UrlOf(target.Repository) is not { } url)
        {
            return new DriveInfo(target.Repository).DriveType == DriveType.Network
                ? ""
                : $"{target.Repository} is not on a network file system, and every node that may lead needs the same directory there.";
        }
        try
        {
            var addresses = await Dns.GetHostAddressesAsync(url.IdnHost, cancellationToken);
            var host = node.View.Current.Members.FirstOrDefault(member =>
                addresses.Contains(member.Address.ToIPAddress())
            )?.Name
                ?? (addresses.Any(IPAddress.IsLoopback) ? node.Facts.Name : null);
            return host is null ? "" : $"The bucket is on {host}, a node of this flock.";
        }
        catch (SocketException)
        {
            // restic has just reached it, so the failure is a passing one.
            return "";
        }
    }
}
