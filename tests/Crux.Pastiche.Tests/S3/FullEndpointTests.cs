using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Crux.Pastiche.Hosting;
using static Crux.Pastiche.Tests.FileFlock;

namespace Crux.Pastiche.Tests.S3;

public sealed class FullEndpointTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_endpoint_with_a_full_cache_stores_and_serves_objects_through_the_other_two_nodes()
    {
        await using var flock = new S3Flock { FirstQuota = "100KB" };
        await flock.InitializeAsync();
        using var full = flock.Client();
        var content = Content(1, 1_500_000);
        PutObjectRequest Put(string key, byte[] bytes) =>
            new()
            {
                BucketName = "shop",
                Key = key,
                InputStream = new MemoryStream(bytes),
            };
        await full.PutBucketAsync("shop", Cancel);
        var alone = await Assert.ThrowsAsync<AmazonS3Exception>(() =>
            full.PutObjectAsync(Put("plain", content), Cancel)
        );
        Assert.Equal("InsufficientStorage", alone.ErrorCode);
        await flock.Nodes.StartNodeAsync(3);
        await flock.Nodes.WhenWholeAsync();
        string? warning = null;
        full.AfterResponseEvent += (_, answer) =>
            ((WebServiceResponseEventArgs)answer).ResponseHeaders.TryGetValue("x-crux-warning", out warning);

        await full.PutObjectAsync(Put("plain", content), Cancel);

        Assert.Matches("only 2 of its 3 copies.*n1 has reached its quota", warning);
        await full.CopyObjectAsync("shop", "plain", "shop", "copy", Cancel);
        var id = (await full.InitiateMultipartUploadAsync("shop", "parts", Cancel)).UploadId;
        var part = await full.UploadPartAsync(
            new()
            {
                BucketName = "shop",
                Key = "parts",
                UploadId = id,
                PartNumber = 1,
                InputStream = new MemoryStream(Content(2)),
            },
            Cancel
        );
        await full.CompleteMultipartUploadAsync(
            new()
            {
                BucketName = "shop",
                Key = "parts",
                UploadId = id,
                PartETags = [new(part)],
            },
            Cancel
        );
        Assert.Equal(content, await GetAsync(full, "plain"));
        Assert.Equal(content[500_000..1_100_001], await GetAsync(full, "copy", new ByteRange(500_000, 1_100_000)));
        Assert.Equal(Content(2), await GetAsync(full, "parts"));

        var damaged = Put("damaged", Content(3));
        damaged.MD5Digest = Convert.ToBase64String(new byte[16]);
        Assert.Equal(
            "BadDigest",
            (await Assert.ThrowsAsync<AmazonS3Exception>(() => full.PutObjectAsync(damaged, Cancel))).ErrorCode
        );
        var stores = flock.Nodes.Nodes.Select(node => node.GetSystem<PasticheSystem>().Parts.Store).ToList();
        Assert.Equal([false, true, true], stores.Select(store => store.Find(SumOf(content)) is not null));
        Assert.All(stores, store => Assert.Null(store.Find(SumOf(Content(3)))));
    }

    private static async Task<byte[]> GetAsync(AmazonS3Client client, string key, ByteRange? range = null)
    {
        using var response = await client.GetObjectAsync(
            new()
            {
                BucketName = "shop",
                Key = key,
                ByteRange = range,
            },
            Cancel
        );
        using var content = new MemoryStream();
        await response.ResponseStream.CopyToAsync(content, Cancel);
        return content.ToArray();
    }
}
