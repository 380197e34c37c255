using Crux.Contracts.Info;
using Crux.Store;

namespace Crux.Pastiche.Tests.S3;

/// <summary>Group info in memory, behind a network that loses and delays commits.</summary>
internal sealed class LossyStore : IGroupInfo
{
    private readonly Dictionary<string, InfoEntry> _entries = [];
    private readonly List<InfoBatch> _history = [];
    private long _revision;

    /// <summary>What happens to the next commits instead of an answer. Each ends as indeterminate.</summary>
    public Queue<Func<InfoTransaction, Task>> Faults { get; } = new();

    public bool IsDown { get; set; }

    /// <summary>Runs before each commit, and may delay or refuse it.</summary>
    public Func<InfoTransaction, Task> BeforeCommit { get; set; } = _ => Task.CompletedTask;

    public int Commits => _history.Count;

    public int Listings { get; private set; }

    /// <summary>A watch from an earlier revision is refused.</summary>
    public long OldestRevision { get; set; }

    public InfoOutcome Apply(InfoTransaction transaction)
    {
        if (
            transaction.Conditions.Any(condition =>
                (_entries.GetValueOrDefault(condition.Key)?.Revision ?? 0) != condition.Revision
            )
        )
            return new(false, _revision);
        _history.Add(new(++_revision, transaction.Writes));
        foreach (var write in transaction.Writes)
        {
            if (write.Value is null)
                _entries.Remove(write.Key);
            else
                _entries[write.Key] = new(write.Key, write.Value, _revision);
        }
        return new(true, _revision);
    }

    public async Task<InfoOutcome> CommitAsync(InfoTransaction transaction, CancellationToken cancellationToken)
    {
        await BeforeCommit(transaction);
        if (!Faults.TryDequeue(out var fault))
            return IsDown ? throw new GroupInfoException(InfoFault.Unavailable, "down") : Apply(transaction);
        await fault(transaction);
        throw new GroupInfoException(InfoFault.Indeterminate, "no answer");
    }

    public Task<InfoEntry?> GetAsync(string key, CancellationToken cancellationToken) =>
        Task.FromResult(_entries.GetValueOrDefault(key));

    public Task WhenCreatedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task<InfoListing> ListAsync(string prefix, CancellationToken cancellationToken)
    {
        Listings++;
        return Task.FromResult(
            new InfoListing(
                [.. _entries.Values.Where(it => it.Key.StartsWith(prefix, StringComparison.Ordinal))],
                _revision
            )
        );
    }

    /// <summary>It ends with the last change so far.</summary>
    public IAsyncEnumerable<InfoBatch> WatchAsync(
        string prefix,
        long afterRevision,
        CancellationToken cancellationToken
    ) =>
        afterRevision < OldestRevision
            ? throw new GroupInfoException(InfoFault.Compacted, "compacted")
            : _history.Where(batch => batch.Revision > afterRevision).ToAsyncEnumerable();
}
