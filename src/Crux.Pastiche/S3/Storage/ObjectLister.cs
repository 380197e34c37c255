using Crux.Store;

namespace Crux.Pastiche.S3.Storage;

/// <summary>Answers listings from a <see cref="SortedIndex"/>, which it brings up to date before each. Only the first reads all records.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class ObjectLister(IGroupInfo info, CatalogWriter catalog, TimeProvider time) : IDisposable
{
    /// <summary>After this long without a listing, the sorted index is dropped from memory.</summary>
    private static readonly TimeSpan IdleLimit = TimeSpan.FromMinutes(5);

    /// <summary>If the changes take longer to arrive, all records are read again.</summary>
    private static readonly TimeSpan CatchUpLimit = TimeSpan.FromSeconds(2);

    private readonly SemaphoreSlim _listing = new(1);
    private volatile SortedIndex? _index;
    private ITimer? _expiry;

    public async Task<ListingPage> ListAsync(
        string bucket,
        Func<SortedIndex, ListingPage> list,
        CancellationToken cancellationToken
    )
    {
        await _listing.WaitAsync(cancellationToken);
        using var turn = new Lease(() => _listing.Release());
        var (buckets, revision) = await catalog.ReadAsync(cancellationToken);
        ObjectEdit.BucketOf(buckets, bucket);

        // It is put back only when it is whole.
        var index = _index;
        _index = null;
        if (index is null || !await TryCatchUpAsync(index, revision, cancellationToken))
            index = new SortedIndex(await info.ListAsync(IndexLayout.Root, cancellationToken));
        _index = index;
        _expiry ??= time.CreateTimer(_ => _index = null, null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _expiry.Change(IdleLimit, Timeout.InfiniteTimeSpan);
        return list(index);
    }

    public void Dispose()
    {
        _expiry?.Dispose();
        _listing.Dispose();
    }

    private async Task<bool> TryCatchUpAsync(
        SortedIndex index,
        long catalogRevision,
        CancellationToken cancellationToken
    )
    {
        // An earlier revision that the index does not have comes from a restored backup.
        if (catalogRevision <= index.Revision)
            return catalogRevision == index.CatalogRevision;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(CatchUpLimit);
        try
        {
            await foreach (var batch in info.WatchAsync(IndexLayout.Root, index.Revision, limit.Token))
            {
                index.Apply(batch);
                if (index.Revision >= catalogRevision)
                    return index.CatalogRevision == catalogRevision;
            }
        }
        catch (Exception problem)
            when (PasticheFault.IsCallFailure(problem) && !cancellationToken.IsCancellationRequested)
        {
            // The changes are no longer kept, or the node has too many watches.
        }
        return false;
    }
}
