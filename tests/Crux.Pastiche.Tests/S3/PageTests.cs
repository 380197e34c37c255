using System.Security.Cryptography;
using Crux.Contracts.Files;
using Crux.Pastiche.S3;
using Crux.Pastiche.S3.Storage;
using Crux.Store;
using Google.Protobuf;

namespace Crux.Pastiche.Tests.S3;

/// <summary>The pages of the index. The catalog claims so many objects that only three more get their own key.</summary>
public sealed class PageTests : IAsyncLifetime
{
    private const int Claimed = S3Limits.MaxUnpagedObjects - 3;

    private static readonly string[] Buckets = ["shop", "shop-2"];

    private readonly LossyStore _store = new();
    private readonly ObjectIndex _index;

    public PageTests() => _index = new ObjectIndex(_store, TimeProvider.System, new NodeId(0, 1));

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        var catalog = new Catalog { Buckets = { ["claimed"] = new BucketRecord { Objects = Claimed } } };
        _store.Apply(new([], [new(CatalogWriter.Key, catalog.ToByteArray())]));
        foreach (var bucket in Buckets)
            await _index.CreateBucketAsync(bucket, "", Cancel);
    }

    public ValueTask DisposeAsync()
    {
        _index.Dispose();
        return ValueTask.CompletedTask;
    }

    [Fact]
    public async Task Random_puts_and_deletions_are_read_listed_referenced_and_counted_as_in_a_dictionary()
    {
        var (random, model) = (new Random(1), new Dictionary<(string Bucket, string Key), ObjectRecord>());
        // Half of the keys share one page.
        var crowded = Enumerable
            .Range(0, 100_000)
            .Select(it => $"a/{it}")
            .Where(key => PageCodec.KeyOf("shop", key).EndsWith("000", StringComparison.Ordinal));
        string[] keys = [.. crowded.Take(10), .. Enumerable.Range(0, 10).Select(it => $"b/{it}")];
        for (var step = 0; step < 600; step++)
        {
            var (bucket, key) = (Buckets[random.Next(2)], keys[random.Next(keys.Length)]);
            var record = random.Next(3) == 0 ? null : RecordOf(key, step);
            model.Remove((bucket, key), out var old);
            if (record is not null)
                model[(bucket, key)] = record;
            await _index.ChangeAsync(
                bucket,
                [key],
                existing => Equals(existing, old) ? record : throw S3Exception.PreconditionFailed(),
                Cancel
            );
            if (step == 300)
                _store.OldestRevision = _store.Commits;

            Assert.Equal(record, await _index.FindAsync(bucket, key, Cancel));
            Assert.True(
                old is null
                    || await _store.GetAsync(ReleasedFiles.Prefix + Checksum.Parse(old.Checksum).Hex, Cancel)
                        is not null
            );
            var (prefix, after) = (key[..random.Next(3)], keys[random.Next(keys.Length)][..random.Next(4)]);
            var expected = model
                .Where(it => it.Key.Bucket == bucket)
                .Select(it => (it.Value.Key, it.Value.Etag))
                .Where(it =>
                    it.Key.StartsWith(prefix, StringComparison.Ordinal) && string.CompareOrdinal(it.Key, after) > 0
                );
            var listed = (await _index.ListAsync(bucket, prefix, "", after, 1000, Cancel)).Objects;
            Assert.Equal(
                expected.OrderBy(it => it.Key, StringComparer.Ordinal),
                listed.Select(it => (it.Key, it.Etag))
            );
        }

        // The first listing, and the one after the history was lost.
        Assert.Equal(2, _store.Listings);
        var references = (await _index.ListReferencesAsync(Cancel)).Select(it => $"{it.Sum} {it.Owner}");
        Assert.Equal(
            model.Select(it => $"{it.Value.Checksum} the object s3://{it.Key.Bucket}/{it.Key.Key}").Order(),
            references.Order()
        );
        Assert.InRange((await _index.ReadCatalogAsync(Cancel)).PagedObjects, model.Count - 3, model.Count);

        foreach (var bucket in Buckets)
            await _index.ChangeAsync(bucket, keys, _ => null, Cancel);
        var emptied = await _index.ReadCatalogAsync(Cancel);
        Assert.Equal((0, 0), (emptied.PagedObjects, emptied.PagedBytes));
        Assert.Equal(
            (Claimed, 0),
            (emptied.Buckets.Values.Sum(it => it.Objects), emptied.Buckets.Values.Sum(it => it.IndexBytes))
        );
        Assert.Equal(CatalogWriter.Key, Assert.Single((await _store.ListAsync(IndexLayout.Root, Cancel)).Entries).Key);
    }

    [Fact]
    public async Task A_page_that_can_not_be_read_is_never_taken_for_empty()
    {
        await PutAsync("a", "b", "c", "d");
        var page = Assert.Single((await _store.ListAsync(PageCodec.Prefix, Cancel)).Entries);
        _store.Apply(new([], [new(page.Key, [2, .. page.Value.Span[1..]])]));

        await Assert.ThrowsAsync<GroupInfoException>(() => _index.FindAsync("shop", "d", Cancel));
        await Assert.ThrowsAsync<GroupInfoException>(() => PutAsync("d"));
        await Assert.ThrowsAsync<GroupInfoException>(async () =>
            _ = (await _index.ListReferencesAsync(Cancel)).ToList()
        );
    }

    [Fact]
    public void Any_change_to_a_page_is_read_or_refused()
    {
        var page = new ObjectPage
        {
            Objects =
            {
                Enumerable
                    .Range(0, 25)
                    .Select(it => new BucketObject { Bucket = "shop", Record = RecordOf($"{it}", it) }),
            },
        };
        var (packed, random) = (PageCodec.Write(page)!, new Random(2));
        Assert.Equal(page, PageCodec.Read("k", packed));
        for (var round = 0; round < 2000; round++)
        {
            var changed = packed[..(random.Next(2) == 0 ? packed.Length : random.Next(1, packed.Length))];
            changed[random.Next(changed.Length)] = (byte)random.Next();
            Assert.True(Record.Exception(() => PageCodec.Read("k", changed)) is null or GroupInfoException);
        }
    }

    private static ObjectRecord RecordOf(string key, int seed) =>
        new()
        {
            Key = key,
            Checksum = $"{Checksum.FromHash(SHA256.HashData(BitConverter.GetBytes(seed)))}",
            Etag = $"{seed}",
        };

    private async Task PutAsync(params string[] keys)
    {
        foreach (var key in keys)
            await _index.ChangeAsync("shop", [key], _ => RecordOf(key, 0), Cancel);
    }
}
