using Crux.Contracts.Info;

namespace Crux.Store;

/// <summary>The flock's durable, replicated key/value store. Every node can use it; reads and writes are linearizable.</summary>
/// <remarks>Thread-safe. Each call retries through elections for a few seconds, then throws <see cref="GroupInfoException"/>.</remarks>
public interface IGroupInfo
{
    /// <summary>Completes when the store exists, which is shortly after the flock was sealed.</summary>
    Task WhenCreatedAsync(CancellationToken cancellationToken);

    /// <summary>The entry with this key; null if there is none.</summary>
    Task<InfoEntry?> GetAsync(string key, CancellationToken cancellationToken);

    /// <summary>All entries whose key starts with <paramref name="prefix"/>, in ordinal order, at one revision.</summary>
    Task<InfoListing> ListAsync(string prefix, CancellationToken cancellationToken);

    /// <summary>Applies all writes of <paramref name="transaction"/> at one new revision if all its conditions hold, and else none.</summary>
    Task<InfoOutcome> CommitAsync(InfoTransaction transaction, CancellationToken cancellationToken);

    /// <summary>
    /// Every change under <paramref name="prefix"/> after <paramref name="afterRevision"/>, in order, one batch for each revision. It reconnects by itself, for as long as it takes.
    /// If the changes are no longer kept it throws with <see cref="InfoFault.Compacted"/>: list again, and watch from there.
    /// </summary>
    IAsyncEnumerable<InfoBatch> WatchAsync(string prefix, long afterRevision, CancellationToken cancellationToken);
}
