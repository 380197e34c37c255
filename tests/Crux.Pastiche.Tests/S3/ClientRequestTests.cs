using System.Net;
using System.Security.Cryptography;
using Amazon.S3;
using Amazon.S3.Model;
using Crux.Pastiche.S3;
using Google.Protobuf;
using static Crux.Pastiche.Tests.FileFlock;

namespace Crux.Pastiche.Tests.S3;

/// <summary>The requests that SDKs and tools send by default, beyond plain reads and writes.</summary>
public sealed class ClientRequestTests(S3Flock flock) : IClassFixture<S3Flock>, IAsyncLifetime
{
    private static readonly byte[][] Parts = [Content(1, S3Limits.MinPartBytes), Content(2, 1000)];

    private readonly AmazonS3Client _s3 = flock.Client();
    private readonly AmazonS3Client _other = flock.Client(node: 2);
    private readonly string _bucket = $"b{Guid.NewGuid():N}";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => await _s3.PutBucketAsync(_bucket, Cancel);

    public ValueTask DisposeAsync()
    {
        _s3.Dispose();
        _other.Dispose();
        return ValueTask.CompletedTask;
    }

    [Fact]
    public async Task A_repeated_completion_gets_the_same_answer_on_any_endpoint_until_the_object_is_replaced()
    {
        var complete = await UploadPartsAsync(ChecksumAlgorithm.SHA256);
        complete.IfNoneMatch = "*";

        var answers = await Task.WhenAll(
            Enumerable.Range(0, 3).Select(_ => _s3.CompleteMultipartUploadAsync(complete, Cancel))
        );
        var late = await _other.CompleteMultipartUploadAsync(complete, Cancel);

        Assert.EndsWith("-2\"", late.ETag, StringComparison.Ordinal);
        Assert.All(answers, answer =>
            Assert.Equal((late.ETag, late.ChecksumSHA256), (answer.ETag, answer.ChecksumSHA256))
        );
        await PutAsync("k");
        Assert.Equal(
            "NoSuchUpload",
            (await FailureOfAsync(_s3.CompleteMultipartUploadAsync(complete, Cancel))).ErrorCode
        );
    }

    [Fact]
    public async Task A_copied_part_must_lie_within_its_source_and_gets_the_checksum_of_its_upload()
    {
        await PutAsync("source");
        var upload = await _s3.InitiateMultipartUploadAsync(
            new()
            {
                BucketName = _bucket,
                Key = "k",
                ChecksumAlgorithm = ChecksumAlgorithm.SHA256,
            },
            Cancel
        );
        var copy = new CopyPartRequest
        {
            SourceBucket = _bucket,
            SourceKey = "source",
            DestinationBucket = _bucket,
            DestinationKey = "k",
        };
        copy.UploadId = upload.UploadId;
        copy.PartNumber = 1;
        copy.FirstByte = 1;

        copy.LastByte = 5;
        Assert.Equal("InvalidRange", (await FailureOfAsync(_s3.CopyPartAsync(copy, Cancel))).ErrorCode);
        copy.LastByte = 4;
        Assert.Equal(Sha256Of("ello"u8.ToArray()), (await _s3.CopyPartAsync(copy, Cancel)).ChecksumSHA256);
    }

    [Fact]
    public async Task Parts_and_a_composite_checksum_are_in_answers_reads_and_attributes()
    {
        var composite = Sha256Of([.. Parts.SelectMany(SHA256.HashData)]) + "-2";

        var done = await _s3.CompleteMultipartUploadAsync(await UploadPartsAsync(ChecksumAlgorithm.SHA256), Cancel);

        Assert.Equal((composite, ChecksumType.COMPOSITE), (done.ChecksumSHA256, done.ChecksumType));
        var head = await HeadAsync();
        Assert.Equal((composite, ChecksumType.COMPOSITE), (head.ChecksumSHA256, head.ChecksumType));
        head = await HeadAsync(partNumber: 2);
        Assert.Equal((2, 1000, Sha256Of(Parts[1])), (head.PartsCount, head.ContentLength, head.ChecksumSHA256));
        Assert.Equal(SumOf(Parts[0]), SumOf(await GetPartAsync(1)));
        Assert.Equal(Parts[1], await GetPartAsync(2));
        Assert.Equal("InvalidPart", (await FailureOfAsync(GetPartAsync(3))).ErrorCode);

        List<ObjectAttributes> wanted =
        [
            ObjectAttributes.Checksum,
            ObjectAttributes.ObjectParts,
            ObjectAttributes.ObjectSize,
        ];
        var attributes = await _other.GetObjectAttributesAsync(
            new()
            {
                BucketName = _bucket,
                Key = "k",
                ObjectAttributes = wanted,
                PartNumberMarker = 1,
            },
            Cancel
        );
        var part = Assert.Single(attributes.ObjectParts.Parts);
        Assert.Equal(
            (composite, null, Parts.Sum(it => it.Length)),
            (attributes.Checksum.ChecksumSHA256, attributes.ETag, attributes.ObjectSize)
        );
        Assert.Equal((2, 1000, Sha256Of(Parts[1])), (part.PartNumber, part.Size, part.ChecksumSHA256));
    }

    [Fact]
    public async Task A_full_object_checksum_is_that_of_a_plain_put_and_a_copy_can_choose_another()
    {
        byte[] whole = [.. Parts[0], .. Parts[1]];
        var plain = await _s3.PutObjectAsync(
            new()
            {
                BucketName = _bucket,
                Key = "plain",
                InputStream = new MemoryStream(whole),
                ChecksumAlgorithm = ChecksumAlgorithm.CRC32,
            },
            Cancel
        );

        await _s3.CompleteMultipartUploadAsync(
            await UploadPartsAsync(ChecksumAlgorithm.CRC32, ChecksumType.FULL_OBJECT),
            Cancel
        );

        var head = await HeadAsync();
        Assert.NotNull(plain.ChecksumCRC32);
        Assert.Equal((plain.ChecksumCRC32, ChecksumType.FULL_OBJECT), (head.ChecksumCRC32, head.ChecksumType));
        var copy = Copy("k", "k");
        Assert.Equal("InvalidRequest", (await FailureOfAsync(_s3.CopyObjectAsync(copy, Cancel))).ErrorCode);
        copy.ChecksumAlgorithm = ChecksumAlgorithm.SHA256;
        Assert.Equal(Sha256Of(whole), (await _s3.CopyObjectAsync(copy, Cancel)).ChecksumSHA256);
        Assert.Equal(Parts[1], await GetPartAsync(2));
        Assert.Equal(
            "InvalidRequest",
            (await FailureOfAsync(UploadPartsAsync(ChecksumAlgorithm.SHA256, ChecksumType.FULL_OBJECT))).ErrorCode
        );
    }

    [Fact]
    public async Task A_multipart_object_as_release_020_recorded_it_is_read_whole_as_its_first_part()
    {
        await _s3.CompleteMultipartUploadAsync(await UploadPartsAsync(algorithm: null), Cancel);
        var entry = Assert.Single((await flock.Info.ListAsync($"crux/s3/v1/objects/{_bucket}/", Cancel)).Entries);
        var released = new ObjectRecord(ObjectRecord.Parser.ParseFrom(entry.Value.Span)) { Parts = null };
        await flock.Info.CommitAsync(new([], [new(entry.Key, released.ToByteArray())]), Cancel);

        Assert.Equal(SumOf([.. Parts[0], .. Parts[1]]), SumOf(await GetPartAsync(1)));
        Assert.Null((await HeadAsync(partNumber: 1)).PartsCount);
    }

    [Fact]
    public async Task Buckets_are_listed_in_pages_and_making_one_again_keeps_its_objects()
    {
        await PutAsync("k");
        await _s3.PutBucketAsync($"{_bucket}-2", Cancel);

        Assert.Equal(HttpStatusCode.OK, (await _other.PutBucketAsync(_bucket, Cancel)).HttpStatusCode);

        Assert.Equal(5, (await HeadAsync()).ContentLength);
        var pages = _s3.Paginators.ListBuckets(new() { Prefix = _bucket, MaxBuckets = 1 }).Responses;
        Assert.Equal(
            [_bucket, $"{_bucket}-2"],
            await pages.Select(page => page.Buckets.Single().BucketName).ToListAsync(Cancel)
        );
    }

    [Fact]
    public async Task Each_object_is_listed_and_deleted_as_the_version_null()
    {
        await PutAsync("a");
        await PutAsync("b");

        var versions = await _s3
            .Paginators.ListVersions(new() { BucketName = _bucket, MaxKeys = 1 })
            .Versions.ToListAsync(Cancel);

        Assert.Equal([("a", "null"), ("b", "null")], versions.Select(version => (version.Key, version.VersionId)));
        Assert.Equal(VersionStatus.Off, (await _s3.GetBucketVersioningAsync(_bucket, Cancel)).VersioningConfig.Status);
        Assert.Equal(
            "InvalidArgument",
            (await FailureOfAsync(_s3.DeleteObjectAsync(_bucket, "a", "1", Cancel))).ErrorCode
        );
        await _s3.DeleteObjectAsync(_bucket, "b", "null", Cancel);
        Assert.Equal("a", Assert.Single((await _s3.ListVersionsAsync(_bucket, Cancel)).Versions).Key);
    }

    [Fact]
    public async Task Tags_are_put_copied_replaced_and_deleted()
    {
        async Task<string> TagsOfAsync(string key) =>
            string.Join(
                ',',
                (await _other.GetObjectTaggingAsync(new() { BucketName = _bucket, Key = key }, Cancel)).Tagging?.Select(
                    it => $"{it.Key}:{it.Value}"
                ) ?? []
            );
        Task TagAsync(string key, int count) =>
            _s3.PutObjectTaggingAsync(
                new()
                {
                    BucketName = _bucket,
                    Key = key,
                    Tagging = new() { TagSet = Numbered(count) },
                },
                Cancel
            );
        await _s3.PutObjectAsync(
            new()
            {
                BucketName = _bucket,
                Key = "k",
                ContentBody = "hello",
                TagSet = [new() { Key = "a b", Value = "ü=&" }],
            },
            Cancel
        );
        await _s3.CopyObjectAsync(Copy("k", "copy"), Cancel);

        await TagAsync("k", 2);

        Assert.Equal("InvalidTag", (await FailureOfAsync(TagAsync("k", 11))).ErrorCode);
        Assert.Equal("NoSuchKey", (await FailureOfAsync(TagAsync("missing", 1))).ErrorCode);
        Assert.Equal(("0:v,1:v", "a b:ü=&"), (await TagsOfAsync("k"), await TagsOfAsync("copy")));
        await _s3.DeleteObjectTaggingAsync(new() { BucketName = _bucket, Key = "k" }, Cancel);
        Assert.Equal(("", 5), (await TagsOfAsync("k"), (await HeadAsync()).ContentLength));
    }

    [Fact]
    public async Task The_tags_of_a_bucket_end_with_it()
    {
        await _s3.PutBucketTaggingAsync(_bucket, Numbered(20), Cancel);
        Assert.Equal(
            20,
            (await _other.GetBucketTaggingAsync(new GetBucketTaggingRequest { BucketName = _bucket }, Cancel))
                .TagSet
                .Count
        );

        await _s3.DeleteBucketAsync(_bucket, Cancel);

        Assert.Empty((await flock.Info.ListAsync($"crux/s3/v1/bucket-tags/{_bucket}", Cancel)).Entries);
    }

    [Fact]
    public async Task A_request_for_encryption_stores_nothing_and_says_what_to_change()
    {
        var put = new PutObjectRequest
        {
            BucketName = _bucket,
            Key = "k",
            ContentBody = "state",
        };
        put.ServerSideEncryptionMethod = ServerSideEncryptionMethod.AES256;

        var refusal = await FailureOfAsync(_s3.PutObjectAsync(put, Cancel));

        Assert.Contains("Set 'encrypt = false'", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.NotFound, (await FailureOfAsync(HeadAsync())).StatusCode);
    }

    private static List<Tag> Numbered(int count) =>
        [.. Enumerable.Range(0, count).Select(number => new Tag { Key = $"{number}", Value = "v" })];

    private static string Sha256Of(byte[] content) => Convert.ToBase64String(SHA256.HashData(content));

    private static Task<AmazonS3Exception> FailureOfAsync(Task call) =>
        Assert.ThrowsAnyAsync<AmazonS3Exception>(() => call);

    private CopyObjectRequest Copy(string from, string to) =>
        new()
        {
            SourceBucket = _bucket,
            SourceKey = from,
            DestinationBucket = _bucket,
            DestinationKey = to,
        };

    private Task<PutObjectResponse> PutAsync(string key) =>
        _s3.PutObjectAsync(
            new()
            {
                BucketName = _bucket,
                Key = key,
                ContentBody = "hello",
            },
            Cancel
        );

    private Task<GetObjectMetadataResponse> HeadAsync(int? partNumber = null) =>
        _other.GetObjectMetadataAsync(
            new()
            {
                BucketName = _bucket,
                Key = "k",
                PartNumber = partNumber,
                ChecksumMode = ChecksumMode.ENABLED,
            },
            Cancel
        );

    private async Task<byte[]> GetPartAsync(int number)
    {
        using var response = await _other.GetObjectAsync(
            new()
            {
                BucketName = _bucket,
                Key = "k",
                PartNumber = number,
            },
            Cancel
        );
        using var content = new MemoryStream();
        await response.ResponseStream.CopyToAsync(content, Cancel);
        return content.ToArray();
    }

    private async Task<CompleteMultipartUploadRequest> UploadPartsAsync(
        ChecksumAlgorithm? algorithm,
        ChecksumType? type = null
    )
    {
        var upload = await _s3.InitiateMultipartUploadAsync(
            new()
            {
                BucketName = _bucket,
                Key = "k",
                ChecksumAlgorithm = algorithm,
                ChecksumType = type,
            },
            Cancel
        );
        Assert.Equal(algorithm, upload.ChecksumAlgorithm);
        var complete = new CompleteMultipartUploadRequest
        {
            BucketName = _bucket,
            Key = "k",
            UploadId = upload.UploadId,
            PartETags = [],
        };
        foreach (var (index, bytes) in Parts.Index())
        {
            var part = new UploadPartRequest
            {
                BucketName = _bucket,
                Key = "k",
                UploadId = upload.UploadId,
                PartNumber = index + 1,
            };
            part.InputStream = new MemoryStream(bytes);
            complete.PartETags.Add(new PartETag(await _s3.UploadPartAsync(part, Cancel)));
        }
        return complete;
    }
}
