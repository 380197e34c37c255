using Crux.Backups.Repository;
using Crux.Contracts.Info;
using Crux.Node.Systems;
using Crux.Store;
using Google.Protobuf;

namespace Crux.Backups.Leader;

/// <summary>The results of backups in group info. What exists is for the repository to say; these records only spare a look there.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class PartStore(NodeContext node, IGroupInfo info, TargetStore targets)
{
    private const int MaxAttempts = 16;

    /// <summary>The target's record, and the parts by name.</summary>
    public async Task<(TargetRecord? Target, Dictionary<string, PartRecord> Parts)> ReadAsync(
        CancellationToken cancellationToken
    )
    {
        var entries = (await info.ListAsync(BackupKeys.Prefix, cancellationToken)).Entries;
        var parts = entries
            .Where(entry => entry.Key.StartsWith(BackupKeys.Parts, StringComparison.Ordinal))
            .ToDictionary(entry => entry.Key[BackupKeys.Parts.Length..], Read);
        return (TargetStore.Read(entries.FirstOrDefault(entry => entry.Key == BackupKeys.Target)), parts);
    }

    /// <summary>Changes a record, or creates it.</summary>
    public async Task ChangeAsync(string part, Action<PartRecord> change, CancellationToken cancellationToken)
    {
        for (var (attempt, key) = (0, BackupKeys.Parts + part); attempt < MaxAttempts; attempt++)
        {
            var entry = await info.GetAsync(key, cancellationToken);
            var record = Read(entry);
            change(record);
            var bytes = record.ToByteArray();
            if (entry?.Value.Span.SequenceEqual(bytes) == true)
                return;
            if (
                (
                    await info.CommitAsync(new([new(key, entry?.Revision ?? 0)], [new(key, bytes)]), cancellationToken)
                ).Succeeded
            )
                return;
        }
        throw new BackupException($"The record of {part} kept changing. Try again.");
    }

    public Task RemoveAsync(string part, CancellationToken cancellationToken) =>
        info.CommitAsync(new([], [new(BackupKeys.Parts + part, null)]), cancellationToken);

    /// <summary>Makes the records of these subjects agree with the repository. No snapshot may be under way.</summary>
    public async Task MatchAsync(
        IEnumerable<string> subjects,
        SnapshotList inventory,
        CancellationToken cancellationToken
    )
    {
        var flock = await targets.GetFlockAsync(cancellationToken);
        var bySubject = inventory.Complete.ToLookup(snapshot => snapshot.Subject);
        foreach (var subject in subjects)
        {
            await ChangeAsync(
                subject,
                record =>
                {
                    record.Newest = SnapshotList.NewestOf(bySubject[subject], flock);
                    record.Count = bySubject[subject].Count();
                },
                cancellationToken
            );
        }
    }

    private PartRecord Read(InfoEntry? entry) =>
        entry is not null && Messages.TryParse(PartRecord.Parser, entry.Value) is { Version: BackupKeys.Version } record
            ? record
            : new()
            {
                Version = BackupKeys.Version,
                SinceUnixMs = node.Clock.Time.GetUtcNow().ToUnixTimeMilliseconds(),
            };
}
