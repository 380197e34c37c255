using Crux.Contracts.Files;
using Crux.Contracts.Info;
using Crux.Store;

namespace Crux.Pastiche.Hosting;

/// <summary>On the leader, deletes the <see cref="ReleasedFiles"/> that nothing refers to.</summary>
internal sealed class Collector(IGroupInfo info, PasticheParts parts, TimeSpan grace, TimeProvider time)
{
    /// <summary>Entries that stay after their file is deleted, for nodes that were down. Older ones are dropped.</summary>
    private const int MaxRemembered = 5_000;

    private const int EntriesPerTransaction = 50;

    /// <summary>Files that are deleted at once.</summary>
    private const int MaxDeletions = 16;

    private static readonly TimeSpan RememberFor = TimeSpan.FromDays(7);

    /// <summary>When a holder last refused each file. It is not asked again for a quarter of the grace period.</summary>
    private Dictionary<string, long> _refusedAt = [];

    public async Task RunAsync(CancellationToken stopping)
    {
        _refusedAt = _refusedAt.Where(it => time.GetElapsedTime(it.Value) < grace / 4).ToDictionary();
        var entries = (await info.ListAsync(ReleasedFiles.Prefix, stopping))
            .Entries.OrderByDescending(entry => entry.Revision)
            .ToList();
        var finished = new List<InfoEntry>();
        var (owners, readAt) = ((ILookup<Checksum, string>?)null, 0L);
        foreach (var batch in entries.Index().Reverse().Chunk(MaxDeletions))
        {
            var due = new List<FileLocation>();
            foreach (var (index, entry) in batch)
            {
                if (
                    !Checksum.TryParse(entry.Key[ReleasedFiles.Prefix.Length..], out var sum, out _)
                    || parts.Lookup.ReadTable([sum]).Files is not [var file]
                )
                {
                    // Just after an election, the table lacks files that still exist.
                    if ((index >= MaxRemembered || IsExpired(entry)) && parts.Audit.HaveAllReported)
                        finished.AddRange(await ListEntriesOfAsync(entry, stopping));
                    continue;
                }
                // A newer reference comes with a use of the file, which protects it only for the grace period.
                if (owners is null || time.GetElapsedTime(readAt) > grace / 4)
                    (readAt, owners) = (time.GetTimestamp(), await parts.Retention.ReadOwnersAsync(stopping));
                if (owners.Contains(sum) || ((FileMarks)file.Marks).HasFlag(FileMarks.Standalone))
                    finished.Add(entry);
                else if (!parts.Tasks.WasUsedLately(sum) && !_refusedAt.ContainsKey(file.Checksum))
                    due.Add(file);
            }
            foreach (
                var (file, isDeleted) in due.Zip(await Task.WhenAll(due.Select(it => TryDeleteAsync(it, stopping))))
            )
            {
                if (!isDeleted)
                    _refusedAt[file.Checksum] = time.GetTimestamp();
            }
        }
        foreach (var batch in finished.Chunk(EntriesPerTransaction))
        {
            var conditions = batch.Select(entry => new InfoCondition(entry.Key, entry.Revision));
            await info.CommitAsync(
                new([.. conditions], [.. batch.Select(entry => new InfoWrite(entry.Key, null))]),
                stopping
            );
        }
    }

    // A file that was stored again since its release stays private.
    private async Task<InfoEntry[]> ListEntriesOfAsync(InfoEntry release, CancellationToken stopping) =>
        Checksum.TryParse(release.Key[ReleasedFiles.Prefix.Length..], out var sum, out _)
        && await new PrivateFileStore(info).FindAsync(sum, stopping) is { } mark
        && mark.Revision < release.Revision
            ? [mark, release]
            : [release];

    private bool IsExpired(InfoEntry entry) =>
        !long.TryParse(entry.Value.Span, out var seconds)
        || time.GetUtcNow().ToUnixTimeSeconds() - seconds > RememberFor.TotalSeconds;

    private async Task<bool> TryDeleteAsync(FileLocation file, CancellationToken stopping)
    {
        var task = new FileTask
        {
            Checksum = file.Checksum,
            Action = FileAction.Collect,
            KnowsPages = true,
            Nodes = { file.Holders },
        };
        return await parts.Relay.FindFailuresAsync(new FileTask(task) { DryRun = true }, stopping) is []
            && await parts.Relay.FindFailuresAsync(task, stopping) is [];
    }
}
