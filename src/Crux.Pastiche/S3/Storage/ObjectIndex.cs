using System.Security.Cryptography;
using System.Text;
using Crux.Store;
using Google.Protobuf;

namespace Crux.Pastiche.S3.Storage;

/// <summary>The buckets and objects, in group info. All endpoints see a change at once.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class ObjectIndex(IGroupInfo info, TimeProvider time) : IDisposable
{
    /// <summary>Objects in one change. Each takes two writes, and a transaction on etcd has about a hundred.</summary>
    public const int MaxChanged = 50;

    private const string CatalogKey = "crux/s3/v1/buckets", ObjectPrefix = "crux/s3/v1/objects/";

    /// <summary>Rounds of compare-and-set against other endpoints. After the last, the client is told to slow down.</summary>
    private const int MaxAttempts = 20;

    private static readonly TimeSpan RetryStep = TimeSpan.FromMilliseconds(10);

    private readonly SemaphoreSlim _writing = new(1);
    private volatile Listing? _lastListing;

    public long NowUnixSeconds => time.GetUtcNow().ToUnixTimeSeconds();

    public async Task<Catalog> ReadCatalogAsync(CancellationToken cancellationToken) => (await ReadAsync(cancellationToken)).Catalog;

    public async Task DemandBucketAsync(string bucket, CancellationToken cancellationToken) => BucketOf(await ReadCatalogAsync(cancellationToken), bucket);

    public Task CreateBucketAsync(string bucket, CancellationToken cancellationToken) => CommitAsync((catalog, _) =>
    {
        if (!IsBucketName(bucket))
            throw new S3Exception(400, "InvalidBucketName", "A bucket's name has 3 to 63 lower-case letters, digits, dots and hyphens, and starts and ends with a letter or digit.");
        if (!catalog.Buckets.TryAdd(bucket, new BucketRecord { CreatedUnixSeconds = NowUnixSeconds }))
            throw new S3Exception(409, "BucketAlreadyOwnedByYou", "The bucket exists already.");
        return catalog.Buckets.Count > S3Limits.MaxBuckets ? throw new S3Exception(400, "TooManyBuckets", $"A flock has at most {S3Limits.MaxBuckets} buckets.") : Task.CompletedTask;
    }, cancellationToken);

    public Task DeleteBucketAsync(string bucket, CancellationToken cancellationToken) => CommitAsync(
        (catalog, _) => BucketOf(catalog, bucket).Objects > 0 ? throw new S3Exception(409, "BucketNotEmpty", "The bucket still has objects.") : Task.FromResult(catalog.Buckets.Remove(bucket)),
        cancellationToken);

    /// <exception cref="S3Exception">The object or its bucket does not exist.</exception>
    public async Task<ObjectRecord> GetAsync(string bucket, string key, CancellationToken cancellationToken)
    {
        if (IsBucketName(bucket) && await FindAsync(bucket, key, cancellationToken) is { } record)
            return record;
        await DemandBucketAsync(bucket, cancellationToken);
        throw S3Exception.NoSuchKey();
    }

    /// <summary>All objects of a bucket, in <see cref="KeyOrder"/>.</summary>
    public async Task<IReadOnlyList<ObjectRecord>> ListAsync(string bucket, CancellationToken cancellationToken)
    {
        var (catalog, revision) = await ReadAsync(cancellationToken);
        BucketOf(catalog, bucket);
        if (_lastListing is { } last && last.Bucket == bucket && last.Revision == revision)
            return last.Objects;
        var entries = (await info.ListAsync($"{ObjectPrefix}{bucket}/", cancellationToken)).Entries;
        return (_lastListing = new Listing(bucket, revision, [.. entries.Select(Parse).OfType<ObjectRecord>().OrderBy(record => record.Key, KeyOrder.Instance)])).Objects;
    }

    public async Task<IEnumerable<FileReference>> ListReferencesAsync(CancellationToken cancellationToken) =>
        from entry in (await info.ListAsync(ObjectPrefix, cancellationToken)).Entries
        let record = Parse(entry)
        where record is not null
        select new FileReference(Checksum.Parse(record.Checksum), $"the object s3://{entry.Key[ObjectPrefix.Length..].Split('/')[0]}/{record.Key}");

    /// <summary>Throws what <see cref="ChangeAsync"/> would throw now, so that an upload is refused before it is sent.</summary>
    public async Task CheckAsync(string bucket, ObjectRecord record, Action<ObjectRecord?> demand, CancellationToken cancellationToken) =>
        await PlanAsync(await ReadCatalogAsync(cancellationToken), bucket, [record.Key], record, demand, [], cancellationToken);

    /// <summary>Puts or deletes objects atomically, and releases the files of those that were there.</summary>
    /// <param name="record">Null to delete.</param>
    /// <param name="demand">Gets what is there now, and throws to refuse.</param>
    public Task ChangeAsync(string bucket, IReadOnlyList<string> keys, ObjectRecord? record, Action<ObjectRecord?> demand, CancellationToken cancellationToken) =>
        CommitAsync((catalog, writes) => PlanAsync(catalog, bucket, keys, record, demand, writes, cancellationToken), cancellationToken);

    public void Dispose() => _writing.Dispose();

    private static bool IsBucketName(string name) => name is [not ('.' or '-'), _, .., not ('.' or '-')] and { Length: <= 63 }
        && name.All(letter => char.IsAsciiLetterLower(letter) || char.IsAsciiDigit(letter) || letter is '.' or '-') && !name.Contains("..", StringComparison.Ordinal);

    private static BucketRecord BucketOf(Catalog catalog, string bucket) =>
        catalog.Buckets.TryGetValue(bucket, out var record) ? record : throw new S3Exception(404, "NoSuchBucket", "The bucket does not exist. This endpoint takes only path-style URLs.");

    // Hashed, because an object's key may be longer than a key of group info, and may have control characters.
    private static string KeyOf(string bucket, string key) => $"{ObjectPrefix}{bucket}/{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(key)))}";

    private static ObjectRecord? Parse(InfoEntry? entry) =>
        entry is not null && Records.TryParse(ObjectRecord.Parser, entry.Value.Span) is { } record && Checksum.TryParse(record.Checksum, out _, out _) ? record : null;

    private async Task<ObjectRecord?> FindAsync(string bucket, string key, CancellationToken cancellationToken) => Parse(await info.GetAsync(KeyOf(bucket, key), cancellationToken));

    private async Task<(Catalog Catalog, long Revision)> ReadAsync(CancellationToken cancellationToken) =>
        await info.GetAsync(CatalogKey, cancellationToken) is { } entry ? (Catalog.Parser.ParseFrom(entry.Value.Span), entry.Revision) : (new Catalog(), 0);

    private async Task PlanAsync(
        Catalog catalog, string bucket, IReadOnlyList<string> keys, ObjectRecord? record, Action<ObjectRecord?> demand, List<InfoWrite> writes, CancellationToken cancellationToken)
    {
        var usage = BucketOf(catalog, bucket);
        foreach (var key in keys.DistinctBy(key => KeyOf(bucket, key)))
        {
            var existing = await FindAsync(bucket, key, cancellationToken);
            demand(existing);
            usage.Objects += (record is null ? 0 : 1) - (existing is null ? 0 : 1);
            usage.IndexBytes += (record?.CalculateSize() ?? 0) - (existing?.CalculateSize() ?? 0);
            writes.Add(new InfoWrite(KeyOf(bucket, key), record?.ToByteArray()));
            if (existing is not null && existing.Checksum != record?.Checksum)
                writes.Add(ReleasedFiles.Release(Checksum.Parse(existing.Checksum), time.GetUtcNow()));
        }
        if (record is not null && (catalog.Buckets.Values.Sum(it => it.Objects) > S3Limits.MaxObjects || catalog.Buckets.Values.Sum(it => it.IndexBytes) > S3Limits.MaxIndexBytes))
            throw new S3Exception(403, "QuotaExceeded", $"A flock holds at most {S3Limits.MaxObjects:N0} objects, with {S3Limits.MaxIndexBytes >> 20} MiB of keys and metadata. Delete some.");
    }

    private async Task CommitAsync(Func<Catalog, List<InfoWrite>, Task> change, CancellationToken cancellationToken)
    {
        await _writing.WaitAsync(cancellationToken);
        try
        {
            for (var attempt = 1; attempt <= MaxAttempts; attempt++)
            {
                var ((catalog, revision), writes) = (await ReadAsync(cancellationToken), new List<InfoWrite>());
                await change(catalog, writes);
                var transaction = new InfoTransaction([new(CatalogKey, revision)], [.. writes.DistinctBy(write => write.Key), new(CatalogKey, catalog.ToByteArray())]);
                if ((await info.CommitAsync(transaction, cancellationToken)).Succeeded)
                    return;
                await Task.Delay(RetryStep * attempt * Random.Shared.NextDouble(), time, cancellationToken);
            }
            throw new S3Exception(503, "SlowDown", "Other endpoints are writing too often. Try again.");
        }
        finally
        {
            _writing.Release();
        }
    }

    private sealed record Listing(string Bucket, long Revision, List<ObjectRecord> Objects);
}
