using Crux.Contracts.Files;
using Crux.Contracts.Info;
using Crux.Store;
using Google.Protobuf;
using static Crux.Pastiche.S3.Storage.ObjectEdit;

namespace Crux.Pastiche.S3.Storage;

/// <summary>The buckets and objects, in group info. All endpoints see a change at once.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class ObjectIndex : IDisposable
{
    /// <summary>Objects in one change. Each takes two writes.</summary>
    public const int MaxChanged = CatalogWriter.MaxWrites / 2;

    private const string BucketTagsPrefix = "crux/s3/v1/bucket-tags/";

    private readonly IGroupInfo _info;
    private readonly TimeProvider _time;
    private readonly CatalogWriter _catalog;
    private readonly ObjectLister _lister;
    private readonly SharedCall<Catalog> _catalogRead;

    public ObjectIndex(IGroupInfo info, TimeProvider time, NodeId node)
    {
        _info = info;
        _time = time;
        _catalog = new CatalogWriter(info, time, node);
        _lister = new ObjectLister(info, _catalog, time);
        _catalogRead = new(async () => (await _catalog.ReadAsync(CancellationToken.None)).Catalog);
    }

    public long NowUnixSeconds => _time.GetUtcNow().ToUnixTimeSeconds();

    /// <summary>Callers share the result, and must not change it.</summary>
    public Task<Catalog> ReadCatalogAsync(CancellationToken cancellationToken) =>
        _catalogRead.RunAsync(cancellationToken);

    public async Task<BucketRecord> GetBucketAsync(string bucket, CancellationToken cancellationToken) =>
        BucketOf(await ReadCatalogAsync(cancellationToken), bucket);

    /// <summary>All keys share the buckets, so one that exists is the caller's own, and stays as it is.</summary>
    public Task CreateBucketAsync(string bucket, string region, CancellationToken cancellationToken) =>
        CommitAsync(
            change =>
            {
                if (!IsBucketName(bucket))
                    throw new S3Exception(
                        400,
                        "InvalidBucketName",
                        "A bucket's name has 3 to 63 lower-case letters, digits, dots and hyphens, and starts and ends with a letter or digit."
                    );
                change.Catalog.Buckets.TryAdd(
                    bucket,
                    new BucketRecord { CreatedUnixSeconds = NowUnixSeconds, Region = region }
                );
                return change.Catalog.Buckets.Count > S3Limits.MaxBuckets
                    ? throw new S3Exception(
                        400,
                        "TooManyBuckets",
                        $"A flock has at most {S3Limits.MaxBuckets} buckets."
                    )
                    : Task.CompletedTask;
            },
            cancellationToken
        );

    public Task DeleteBucketAsync(string bucket, CancellationToken cancellationToken) =>
        CommitAsync(
            change =>
            {
                if (BucketOf(change.Catalog, bucket).Objects > 0)
                    throw new S3Exception(409, "BucketNotEmpty", "The bucket still has objects.");
                change.Catalog.Buckets.Remove(bucket);
                change.Add(new InfoWrite(BucketTagsPrefix + bucket, null));
                return Task.CompletedTask;
            },
            cancellationToken
        );

    /// <summary>Null if the bucket has no tags.</summary>
    public async Task<IDictionary<string, string>?> FindBucketTagsAsync(
        string bucket,
        CancellationToken cancellationToken
    )
    {
        var created = (await GetBucketAsync(bucket, cancellationToken)).CreatedUnixSeconds;
        var entry = await _info.GetAsync(BucketTagsPrefix + bucket, cancellationToken);
        var record = entry is null ? null : Records.TryParse(BucketTags.Parser, entry.Value.Span);
        return record?.BucketCreatedUnixSeconds == created ? record.Tags : null;
    }

    public Task SetBucketTagsAsync(
        string bucket,
        IDictionary<string, string> tags,
        CancellationToken cancellationToken
    ) =>
        CommitAsync(
            change =>
            {
                var record = new BucketTags
                {
                    BucketCreatedUnixSeconds = BucketOf(change.Catalog, bucket).CreatedUnixSeconds,
                    Tags = { tags },
                };
                change.Add(new InfoWrite(BucketTagsPrefix + bucket, tags.Count > 0 ? record.ToByteArray() : null));
                return Task.CompletedTask;
            },
            cancellationToken
        );

    /// <summary>Null if the object or its bucket does not exist.</summary>
    public async Task<ObjectRecord?> FindAsync(string bucket, string key, CancellationToken cancellationToken)
    {
        if (!IsBucketName(bucket))
            return null;
        if (IndexLayout.Parse(await ReadAsync(IndexLayout.KeyOf(bucket, key), cancellationToken)) is { } record)
            return record;
        var pageKey = PageCodec.KeyOf(bucket, key);
        return IndexLayout
            .Find(PageCodec.Read(pageKey, await ReadAsync(pageKey, cancellationToken)), bucket, key)
            ?.Record;
    }

    /// <exception cref="S3Exception">The object or its bucket does not exist.</exception>
    public async Task<ObjectRecord> GetAsync(string bucket, string key, CancellationToken cancellationToken)
    {
        if (await FindAsync(bucket, key, cancellationToken) is { } record)
            return record;
        await GetBucketAsync(bucket, cancellationToken);
        throw S3Exception.NoSuchKey();
    }

    /// <summary>One page of a bucket's objects; see <see cref="ListingPage.Of"/>.</summary>
    public Task<ListingPage> ListAsync(
        string bucket,
        string prefix,
        string delimiter,
        string after,
        int maxEntries,
        CancellationToken cancellationToken
    ) =>
        _lister.ListAsync(bucket, index => index.List(bucket, prefix, delimiter, after, maxEntries), cancellationToken);

    public async Task<IEnumerable<FileReference>> ListReferencesAsync(CancellationToken cancellationToken) =>
        from entry in (await _info.ListAsync(IndexLayout.Root, cancellationToken)).Entries
        from stored in IndexLayout.ObjectsOf(entry.Key, entry.Value)
        select new FileReference(
            Checksum.Parse(stored.Record.Checksum),
            $"the object s3://{stored.Bucket}/{stored.Record.Key}"
        );

    /// <summary>Throws what <see cref="ChangeAsync"/> would throw now, so that an upload is refused before it is sent.</summary>
    /// <param name="demand">Gets what is there now, and throws to refuse. Null if the put has no conditions.</param>
    public async Task CheckAsync(
        string bucket,
        ObjectRecord record,
        Action<ObjectRecord?>? demand,
        CancellationToken cancellationToken
    )
    {
        var catalog = await ReadCatalogAsync(cancellationToken);
        BucketOf(catalog, bucket);
        if (demand is null && HasRoom(catalog, record))
            return;
        var change = new IndexChange(catalog.Clone(), key => ReadAsync(key, cancellationToken));
        await new ObjectEdit(change, bucket, _time.GetUtcNow()).ApplyAsync([record.Key], existing =>
        {
            demand?.Invoke(existing);
            return record;
        });
    }

    /// <summary>Puts or deletes objects atomically, and releases the files of those that were there.</summary>
    /// <param name="replace">Gets what is there now, and returns what is to be there, or null. It throws to refuse.</param>
    /// <param name="publication">Is committed in the same transaction.</param>
    public Task ChangeAsync(
        string bucket,
        IReadOnlyList<string> keys,
        Func<ObjectRecord?, ObjectRecord?> replace,
        CancellationToken cancellationToken,
        Publication? publication = null
    )
    {
        async Task PlanAsync(IndexChange change)
        {
            await new ObjectEdit(change, bucket, _time.GetUtcNow()).ApplyAsync(keys, replace);
            if (publication is null)
                return;
            var publishing = await publication.PlanAsync(cancellationToken);
            change.Conditions.AddRange(publishing.Conditions);
            foreach (var write in publishing.Writes)
                change.Add(write);
        }

        return _catalog.CommitAsync(
            new PendingChange(PlanAsync, cancellationToken)
            {
                Reads = catalog => keys.SelectMany(key => ReadsOf(catalog, bucket, key)),
                // A publication reads group info itself, and would not see another one in the same transaction.
                Writes = publication is null ? 2 * keys.Count : CatalogWriter.MaxWrites,
            }
        );
    }

    public void Dispose()
    {
        _catalog.Dispose();
        _lister.Dispose();
    }

    private static bool IsBucketName(string name) =>
        name is [not ('.' or '-'), _, .., not ('.' or '-')] and { Length: <= 63 }
        && name.All(letter => char.IsAsciiLetterLower(letter) || char.IsAsciiDigit(letter) || letter is '.' or '-')
        && !name.Contains("..", StringComparison.Ordinal);

    private Task CommitAsync(Func<IndexChange, Task> plan, CancellationToken cancellationToken) =>
        _catalog.CommitAsync(new PendingChange(plan, cancellationToken));

    private async ValueTask<ReadOnlyMemory<byte>?> ReadAsync(string key, CancellationToken cancellationToken) =>
        (await _info.GetAsync(key, cancellationToken))?.Value;
}
