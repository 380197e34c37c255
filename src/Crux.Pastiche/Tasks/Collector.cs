using Crux.Pastiche.Holders;
using Crux.Store;

namespace Crux.Pastiche.Tasks;

/// <summary>On the leader, deletes the <see cref="ReleasedFiles"/> that nothing refers to.</summary>
internal sealed class Collector(IGroupInfo info, FileRetention retention, HolderLookup lookup, TaskRelay relay, TimeSpan grace, TimeProvider time)
{
    /// <summary>Entries that stay after their file is deleted, for nodes that were down. Older ones are dropped.</summary>
    private const int MaxRemembered = 5_000;

    private const int EntriesPerTransaction = 50;

    private static readonly TimeSpan RememberFor = TimeSpan.FromDays(7);

    public async Task RunAsync(CancellationToken stopping)
    {
        var entries = (await info.ListAsync(ReleasedFiles.Prefix, stopping)).Entries.OrderByDescending(entry => entry.Revision).ToList();
        var finished = new List<InfoEntry>();
        var (owners, readAt) = ((ILookup<Checksum, string>?)null, 0L);
        foreach (var (index, entry) in entries.Index().Reverse())
        {
            if (!Checksum.TryParse(entry.Key[ReleasedFiles.Prefix.Length..], out var sum, out _) || lookup.ReadTable([sum]).Files is not [var file])
            {
                if (index >= MaxRemembered || !long.TryParse(entry.Value.Span, out var seconds) || time.GetUtcNow().ToUnixTimeSeconds() - seconds > RememberFor.TotalSeconds)
                    finished.Add(entry);
                continue;
            }
            // A newer reference comes with a use of the file, which protects it only for the grace period.
            if (owners is null || time.GetElapsedTime(readAt) > grace / 4)
                (readAt, owners) = (time.GetTimestamp(), await retention.ReadOwnersAsync(stopping));
            var task = new FileTask { Checksum = file.Checksum, Action = FileAction.Collect, Nodes = { file.Holders } };
            if (owners.Contains(sum) || ((FileMarks)file.Marks).HasFlag(FileMarks.Standalone))
                finished.Add(entry);
            else if (await relay.FindFailuresAsync(new FileTask(task) { DryRun = true }, stopping) is [])
                await relay.FindFailuresAsync(task, stopping);
        }
        foreach (var batch in finished.Chunk(EntriesPerTransaction))
            await info.CommitAsync(new([.. batch.Select(entry => new InfoCondition(entry.Key, entry.Revision))], [.. batch.Select(entry => new InfoWrite(entry.Key, null))]), stopping);
    }
}
