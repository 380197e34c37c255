using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Xml.Linq;
using Amazon.S3;
using Amazon.S3.Model;
using Crux.Node.Security;
using Crux.Pastiche.Hosting;
using Crux.Pastiche.S3;
using Google.Protobuf;
using Grpc.Core;
using static Crux.Pastiche.Tests.FileFlock;

namespace Crux.Pastiche.Tests.S3;

public sealed class EndpointTests(S3Flock flock) : IClassFixture<S3Flock>, IAsyncLifetime
{
    private readonly AmazonS3Client _s3 = flock.Client(),
        _tls = flock.Client(node: 2);
    private readonly string _bucket = $"b{Guid.NewGuid():N}";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private Pastiche.Cache.CacheLayout Layout => flock.Nodes[1].GetSystem<PasticheSystem>().Parts.Store.Layout;

    public async ValueTask InitializeAsync() => await _s3.PutBucketAsync(_bucket, Cancel);

    public ValueTask DisposeAsync()
    {
        _s3.Dispose();
        _tls.Dispose();
        return ValueTask.CompletedTask;
    }

    [Theory]
    [InlineData("CRC32", true, true, 1_200_000)]
    [InlineData("SHA256", true, true, 0)]
    [InlineData("CRC32", true, false, 1_200_000)]
    [InlineData("SHA1", false, true, 524_288)]
    [InlineData(null, true, true, 100_000)]
    public async Task Uploads_with_signed_and_unsigned_trailers_come_back_exactly_from_another_endpoint(
        string? algorithm,
        bool isChunked,
        bool isSigned,
        int sizeBytes
    )
    {
        const string Key = "a b/ü+%2F&=?#😀//x";
        var put = Put(Key, Content(1, sizeBytes));
        (put.ChecksumAlgorithm, put.DisableDefaultChecksumValidation, put.UseChunkEncoding, put.DisablePayloadSigning) =
            (algorithm, algorithm is null, isChunked, !isSigned);
        (put.ContentType, put.Metadata["note"]) = ("text/x", "two  spaces");

        var stored = await _tls.PutObjectAsync(put, Cancel);

        Assert.Equal(Content(1, sizeBytes), await GetAsync(Key));
        var head = await _s3.GetObjectMetadataAsync(_bucket, Key, Cancel);
        Assert.Equal(
            (stored.ETag, "text/x", null, "two  spaces"),
            (head.ETag, head.Headers.ContentType, head.Headers.ContentEncoding, head.Metadata["note"])
        );
    }

    [Fact]
    public async Task A_wrong_checksum_a_bad_signature_or_a_truncated_upload_stores_nothing()
    {
        var content = Content(2);
        using var stranger = OperatorKey.Create();
        async Task<string> TryAsync(AmazonS3Client client, Action<PutObjectRequest>? change = null)
        {
            var put = Put("k", content);
            change?.Invoke(put);
            using (client)
                return await CodeOfAsync(client.PutObjectAsync(put, Cancel));
        }
        static Func<byte[], byte[]> Flip(Index at) => body => [.. body[..at], (byte)(body[at] ^ 1), .. body[at..][1..]];

        Assert.Equal("SignatureDoesNotMatch", await TryAsync(flock.Client(secretKey: "wrong")));
        Assert.Equal("InvalidAccessKeyId", await TryAsync(flock.Client(accessKey: await flock.AddKeyAsync(stranger))));
        Assert.Equal(
            "AccessDenied",
            await TryAsync(flock.Client(accessKey: await flock.AddKeyAsync(flock.Nodes.Key, isReadOnly: true)))
        );
        Assert.Equal("SignatureDoesNotMatch", await TryAsync(flock.Client(alter: Flip(1000))));
        Assert.Equal("SignatureDoesNotMatch", await TryAsync(flock.Client(alter: Flip(^10))));
        Assert.Equal(
            "BadDigest",
            await TryAsync(flock.Client(node: 2, alter: Flip(1000)), put => put.DisablePayloadSigning = true)
        );
        Assert.Equal(
            "XAmzContentSHA256Mismatch",
            await TryAsync(flock.Client(alter: Flip(1000)), put => put.UseChunkEncoding = false)
        );
        Assert.Equal(
            "BadDigest",
            await TryAsync(flock.Client(), put => put.MD5Digest = Convert.ToBase64String(new byte[16]))
        );
        Assert.Equal(
            "MetadataTooLarge",
            await TryAsync(flock.Client(), put => put.Metadata["a"] = new string('a', 2048))
        );
        Assert.Equal("NoSuchBucket", await TryAsync(flock.Client(), put => put.BucketName = "missing"));
        (string, string)[] chunked =
        [
            ("x-amz-content-sha256", "STREAMING-UNSIGNED-PAYLOAD-TRAILER"),
            ("x-amz-decoded-content-length", "5"),
            ("x-amz-trailer", "x-amz-checksum-crc32"),
        ];
        Assert.Equal("IncompleteBody", await SendAsync(HttpVerb.PUT, "3\r\nabc\r\n0\r\n\r\n", headers: chunked));
        Assert.Equal(
            "MalformedTrailerError",
            await SendAsync(HttpVerb.PUT, "5\r\nabcde\r\n0\r\n\r\n", headers: chunked)
        );

        var url = new Uri(_s3.GetPreSignedURL(Presign(HttpVerb.PUT)));
        using (var connection = new TcpClient(url.Host, url.Port))
        {
            connection
                .GetStream()
                .Write(
                    Encoding.ASCII.GetBytes(
                        $"PUT {url.PathAndQuery} HTTP/1.1\r\nHost: {url.Authority}\r\nContent-Length: 9\r\n\r\nhalf"
                    )
                );
            await UntilAsync(() => Directory.GetFiles(Layout.Files, "*.tmp").Length == 1, "the upload to start");
        }
        await UntilAsync(() => Directory.GetFiles(Layout.Files, "*.tmp").Length == 0, "the upload to be dropped");
        Assert.Equal(
            ("NoSuchKey", false),
            (await CodeOfAsync(GetAsync("k")), File.Exists(Layout.FileOf(SumOf(content))))
        );
    }

    [Fact]
    public async Task Presigned_urls_cover_their_time_key_and_headers()
    {
        using var http = flock.Http();
        var (url, expired) = (_s3.GetPreSignedURL(Presign(HttpVerb.GET)), Presign(HttpVerb.GET));
        expired.Expires = DateTime.UtcNow.AddSeconds(1);
        var shortLived = _s3.GetPreSignedURL(expired);

        Assert.Equal(
            "OK",
            await SendAsync(
                HttpVerb.PUT,
                "123456789",
                headers: [("x-amz-checksum-crc32c", "4waSgw=="), ("x-amz-checksum-crc64nvme", "rosUhgp5mIg=")]
            )
        );
        Assert.Equal("123456789", await http.GetStringAsync(url, Cancel));
        Assert.Equal(
            "SignatureDoesNotMatch",
            await CodeOfAsync(await http.GetAsync(url.Replace("/k?", "/j?", StringComparison.Ordinal), Cancel))
        );
        Assert.Equal("AccessDenied", await CodeOfAsync(await http.GetAsync(url.Split('?')[0], Cancel)));
        await UntilAsync(() => DateTimeOffset.UtcNow > PresignedUrl.ExpiryOf(shortLived), "the URL to expire");
        Assert.Equal("AccessDenied", await CodeOfAsync(await http.GetAsync(shortLived, Cancel)));
        http.DefaultRequestHeaders.Add("x-amz-meta-crux-instance", "web_1");
        Assert.Equal(
            "AccessDenied",
            await CodeOfAsync(
                await http.PutAsync(_s3.GetPreSignedURL(Presign(HttpVerb.PUT)), new ByteArrayContent([1]), Cancel)
            )
        );
    }

    [Fact]
    public async Task Ranges_and_conditions_hold_and_a_damaged_copy_is_replaced_during_a_read()
    {
        var content = Content(3, 1_500_000);
        var race = await Task.WhenAll(
            new[] { _s3, _tls, _s3, _tls }.Select(client =>
                CodeOfAsync(
                    client.PutObjectAsync(
                        new()
                        {
                            BucketName = _bucket,
                            Key = "k",
                            InputStream = new MemoryStream(content),
                            IfNoneMatch = "*",
                        },
                        Cancel
                    )
                )
            )
        );
        Assert.Equal(["OK", "PreconditionFailed", "PreconditionFailed", "PreconditionFailed"], race.Order());
        var etag = (await _s3.GetObjectMetadataAsync(_bucket, "k", Cancel)).ETag;

        foreach (
            var (range, expected) in new[]
            {
                ("524287-1048576", 524_287..1_048_577),
                ("-5", ^5..),
                ("1499999-9999999", ^1..),
                ("7-", 7..),
            }
        )
            Assert.Equal(
                content[expected],
                await GetAsync("k", get => get.ByteRange = new ByteRange($"bytes={range}"))
            );
        Assert.Equal("InvalidRange", await SendAsync(HttpVerb.GET, headers: ("Range", "bytes=1500000-")));
        Assert.Equal("OK", await SendAsync(HttpVerb.GET, headers: [("Range", "bytes=1-2"), ("If-Range", "\"old\"")]));
        Assert.Equal("NotModified", await SendAsync(HttpVerb.GET, headers: ("If-None-Match", etag)));
        Assert.Equal(
            "NotModified",
            await SendAsync(HttpVerb.GET, headers: ("If-Modified-Since", $"{DateTime.UtcNow.AddDays(1):R}"))
        );
        Assert.Equal(
            "PreconditionFailed",
            await SendAsync(HttpVerb.GET, headers: ("If-Unmodified-Since", $"{DateTime.UtcNow.AddDays(-1):R}"))
        );
        foreach (var verb in new[] { HttpVerb.GET, HttpVerb.PUT, HttpVerb.DELETE })
            Assert.Equal("PreconditionFailed", await SendAsync(verb, headers: ("If-Match", "\"old\"")));

        File.WriteAllBytes(Layout.FileOf(SumOf(content)), [.. content[..^1], (byte)~content[^1]]);
        Assert.Equal(content, await GetAsync("k"));
    }

    [Fact]
    public async Task Listings_page_and_a_file_is_collected_after_its_last_object_is_deleted()
    {
        string[] keys = [" ", "a/1", "a/2", "b<&>", "c/1"];
        foreach (var key in keys)
            await _s3.PutObjectAsync(Put(key, Content(key == " " ? 4 : 5)), Cancel);
        await _tls.CopyObjectAsync(_bucket, "b<&>", _bucket, "copy", Cancel);

        var pages = _tls
            .Paginators.ListObjectsV2(
                new()
                {
                    BucketName = _bucket,
                    Delimiter = "/",
                    MaxKeys = 1,
                    StartAfter = " ",
                }
            )
            .Responses;
        Assert.Equal(
            ["a/", "b<&>", "c/", "copy"],
            await pages.Select(page => page.CommonPrefixes?.Single() ?? page.S3Objects.Single().Key).ToListAsync(Cancel)
        );
        Assert.Equal(
            ["a/1", "a/2"],
            await _s3
                .Paginators.ListObjects(
                    new()
                    {
                        BucketName = _bucket,
                        Prefix = "a",
                        MaxKeys = 1,
                    }
                )
                .S3Objects.Select(it => it.Key)
                .ToListAsync(Cancel)
        );
        Assert.Equal("BucketNotEmpty", await CodeOfAsync(_s3.DeleteBucketAsync(_bucket, Cancel)));

        await _s3.DeleteObjectsAsync(
            new()
            {
                BucketName = _bucket,
                Objects = [.. keys.Append("missing").Select(key => new KeyVersion { Key = key })],
            },
            Cancel
        );
        await UntilAsync(() => !File.Exists(Layout.FileOf(SumOf(Content(4)))), "the unused file to go");
        Assert.Equal(Content(5), await GetAsync("copy"));
        await _s3.DeleteObjectAsync(_bucket, "copy", Cancel);
        await _s3.DeleteBucketAsync(_bucket, Cancel);
        Assert.DoesNotContain((await _tls.ListBucketsAsync(Cancel)).Buckets ?? [], bucket =>
            bucket.BucketName == _bucket
        );
    }

    [Fact]
    public async Task A_multipart_upload_joins_exactly_the_listed_parts_of_its_own_key()
    {
        var id = (await _s3.InitiateMultipartUploadAsync(_bucket, "k", Cancel)).UploadId;
        async Task<PartETag> PartAsync(int number, byte[] bytes, AmazonS3Client? client = null) =>
            new(
                await (client ?? _s3).UploadPartAsync(
                    new()
                    {
                        BucketName = _bucket,
                        Key = "k",
                        UploadId = id,
                        PartNumber = number,
                        InputStream = new MemoryStream(bytes),
                    },
                    Cancel
                )
            );
        Task<string> CompleteAsync(List<PartETag> parts, string? crc = null) =>
            CodeOfAsync(
                _s3.CompleteMultipartUploadAsync(
                    new()
                    {
                        BucketName = _bucket,
                        Key = "k",
                        UploadId = id,
                        PartETags = parts,
                        ChecksumCRC32 = crc,
                    },
                    Cancel
                )
            );
        var (replaced, first, small, last) = (
            await PartAsync(1, [1]),
            await PartAsync(1, Content(6, 5 << 20)),
            await PartAsync(2, [2]),
            await PartAsync(7, [7])
        );
        using var other = flock.Client(accessKey: await flock.AddKeyAsync(flock.Nodes.Key));

        Assert.Equal("AccessDenied", await CodeOfAsync(PartAsync(7, [8], other)));
        Assert.Equal(
            [1, 2, 7],
            (await _s3.ListPartsAsync(_bucket, "k", id, Cancel)).Parts.Select(part => part.PartNumber)
        );
        Assert.Equal(
            id,
            Assert.Single((await _s3.ListMultipartUploadsAsync(_bucket, Cancel)).MultipartUploads).UploadId
        );
        Assert.Equal(
            ["InvalidPart", "EntityTooSmall", "InvalidPartOrder", "BadDigest", "OK", "NoSuchUpload"],
            [
                await CompleteAsync([replaced]),
                await CompleteAsync([small, last]),
                await CompleteAsync([first, first]),
                await CompleteAsync([last], "AAAAAA=="),
                await CompleteAsync([first, last]),
                await CompleteAsync([last]),
            ]
        );
        Assert.Equal(SumOf([.. Content(6, 5 << 20), 7]), SumOf(await GetAsync("k")));

        id = (await _s3.InitiateMultipartUploadAsync(_bucket, "k", Cancel)).UploadId;
        await _s3.AbortMultipartUploadAsync(_bucket, "k", id, Cancel);
        Assert.Equal("NoSuchUpload", await CodeOfAsync(PartAsync(1, [1])));
    }

    [Fact]
    public async Task Other_features_get_501_and_xml_and_objects_have_limits()
    {
        Assert.Equal(
            "NotImplemented",
            await CodeOfAsync(
                _s3.PutBucketVersioningAsync(
                    new()
                    {
                        BucketName = _bucket,
                        VersioningConfig = new() { Status = VersionStatus.Enabled },
                    },
                    Cancel
                )
            )
        );
        Assert.Equal("NotImplemented", await CodeOfAsync(_s3.DeleteBucketPolicyAsync(_bucket, Cancel)));
        Assert.Equal(
            "NotImplemented",
            await SendAsync(HttpVerb.PUT, headers: ("x-amz-server-side-encryption", "AES256"))
        );
        Assert.Equal("NotImplemented", await SendAsync(HttpVerb.PUT, headers: ("x-amz-acl", "public-read")));
        Assert.Equal(
            "MaxMessageLengthExceeded",
            await SendAsync(HttpVerb.PUT, new string(' ', S3Limits.MaxXmlBytes + 1), key: null)
        );
        foreach (
            var xml in new[]
            {
                "<a>",
                "<!DOCTYPE a [<!ENTITY b 'c'>]><a>&b;</a>",
                "<a><a><a><a><a><a/></a></a></a></a></a>",
            }
        )
            Assert.Equal("MalformedXML", await SendAsync(HttpVerb.PUT, xml, key: null));

        var stored = (await flock.Info.GetAsync("crux/s3/v1/buckets", Cancel))!;
        var catalog = Catalog.Parser.ParseFrom(stored.Value.Span);
        catalog.Buckets[_bucket].Objects =
            S3Limits.MaxObjects - 1 - catalog.Buckets.Values.Sum(bucket => bucket.Objects);
        await flock.Info.CommitAsync(new([], [new(stored.Key, catalog.ToByteArray())]), Cancel);
        var race = await Task.WhenAll(
            CodeOfAsync(_s3.PutObjectAsync(Put("a", [1]), Cancel)),
            CodeOfAsync(_tls.PutObjectAsync(Put("b", [2]), Cancel))
        );
        var listed = (await _tls.ListObjectsV2Async(new() { BucketName = _bucket }, Cancel)).S3Objects;
        Assert.Single(await GetAsync(Assert.Single(listed).Key));
        await _s3.DeleteObjectAsync(_bucket, listed[0].Key, Cancel);
        await flock.Info.CommitAsync(new([], [new(stored.Key, stored.Value.ToArray())]), Cancel);
        Assert.Equal(["OK", "QuotaExceeded"], race.Order());
    }

    [Fact]
    public async Task A_node_fetches_from_a_server_whose_certificate_was_renewed_only_with_its_root_and_the_right_checksum()
    {
        await _s3.PutObjectAsync(Put("k", Content(7)), Cancel);
        flock.WriteCertificate(flock.Nodes[2].Address.ToIPAddress());
        var url = _tls.GetPreSignedURL(
            new()
            {
                BucketName = _bucket,
                Key = "k",
                Expires = DateTime.UtcNow.AddHours(1),
            }
        );
        await using var other = new FileFlock(TimeSpan.FromHours(1));
        await other.Nodes.StartNodeAsync(1);
        async Task FetchAsync(int seed, string roots)
        {
            using var call = other
                .Desk(1)
                .Fetch(
                    new FetchRequest
                    {
                        Url = url,
                        Checksum = $"{SumOf(Content(seed))}",
                        RootCertificates = roots,
                    },
                    cancellationToken: Cancel
                );
            await call.ResponseStream.ReadAllAsync(Cancel).LastAsync(Cancel);
        }
        var root = File.ReadAllText(flock.CertificatePath);

        Assert.Matches(
            "/k: .* give --ca FILE",
            (await Assert.ThrowsAsync<RpcException>(() => FetchAsync(7, ""))).Message
        );
        Assert.Matches(
            $"/k has the checksum {SumOf(Content(7))}",
            (await Assert.ThrowsAsync<RpcException>(() => FetchAsync(8, root))).Message
        );
        Assert.Empty(other.NamesOn(1));
        await FetchAsync(7, root);
        Assert.Equal([1], other.HoldersOf(Content(7)));
    }

    private static async Task<string> CodeOfAsync(Task call) =>
        await Record.ExceptionAsync(() => call) is { } problem
            ? (problem as AmazonS3Exception)?.ErrorCode ?? $"{problem}"
            : "OK";

    private static async Task<string> CodeOfAsync(HttpResponseMessage response) =>
        response.StatusCode < HttpStatusCode.BadRequest
            ? $"{response.StatusCode}"
            : XElement.Parse(await response.Content.ReadAsStringAsync(Cancel)).Element("Code")!.Value;

    private PutObjectRequest Put(string key, byte[] content) =>
        new()
        {
            BucketName = _bucket,
            Key = key,
            InputStream = new MemoryStream(content),
        };

    private GetPreSignedUrlRequest Presign(HttpVerb verb, string? key = "k") =>
        new()
        {
            BucketName = _bucket,
            Key = key,
            Verb = verb,
            Protocol = Protocol.HTTP,
            Expires = DateTime.UtcNow.AddHours(1),
        };

    private async Task<byte[]> GetAsync(string key, Action<GetObjectRequest>? change = null)
    {
        var (request, content) = (new GetObjectRequest { BucketName = _bucket, Key = key }, new MemoryStream());
        change?.Invoke(request);
        using var response = await _s3.GetObjectAsync(request, Cancel);
        await response.ResponseStream.CopyToAsync(content, Cancel);
        return content.ToArray();
    }

    /// <summary>Sends any body and headers to a presigned URL, and returns the error code or else the status.</summary>
    private async Task<string> SendAsync(
        HttpVerb verb,
        string body = "",
        string? key = "k",
        params (string Name, string Value)[] headers
    )
    {
        using var request = new HttpRequestMessage
        {
            Method = new HttpMethod($"{verb}"),
            Content = new StringContent(body),
        };
        var presign = Presign(verb, key);
        foreach (var (name, value) in headers)
            request.Headers.Add(name, presign.Headers[name] = value);
        request.RequestUri = new Uri(_s3.GetPreSignedURL(presign));
        using var http = flock.Http();
        return await CodeOfAsync(await http.SendAsync(request, Cancel));
    }
}
