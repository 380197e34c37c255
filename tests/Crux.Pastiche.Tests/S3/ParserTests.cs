using System.IO.Pipelines;
using System.Text;
using Crux.Pastiche.S3;
using Crux.Pastiche.S3.Protocol;
using Crux.Pastiche.S3.Storage;
using Microsoft.AspNetCore.Http;

namespace Crux.Pastiche.Tests.S3;

public sealed class ParserTests
{
    private static readonly string[] Fragments =
    [
        "a",
        "b",
        "/",
        "/",
        "..",
        " ",
        "+",
        "%",
        "%2F",
        "?",
        "&",
        "=",
        ",",
        "\n",
        "ü",
        "\uFF5E",
        "😀",
    ];

    private readonly Random _random = new(1);

    [Fact]
    public async Task Any_chunking_decodes_to_the_content_and_any_truncation_of_it_is_refused()
    {
        for (var seed = 0; seed < 300; seed++)
        {
            var content = FileFlock.Content(seed, _random.Next(2000));
            byte[] chunks =
            [
                .. content
                    .Chunk(_random.Next(1, 700))
                    .SelectMany(chunk =>
                        Encoding.Latin1.GetBytes($"{chunk.Length:x}\r\n{Encoding.Latin1.GetString(chunk)}\r\n")
                    ),
                .. "0\r\n"u8,
            ];

            Assert.Equal(content, await DecodeAsync([.. chunks, .. "x-amz-checksum-crc32:AAAAAA==\r\n\r\n"u8]));
            await Assert.ThrowsAsync<S3Exception>(() => DecodeAsync(chunks[.._random.Next(chunks.Length)]));
            chunks[_random.Next(Math.Min(8, chunks.Length))] = (byte)_random.Next(256);
            Assert.True(await Record.ExceptionAsync(() => DecodeAsync(chunks)) is null or S3Exception);
        }
    }

    [Fact]
    public void Any_key_survives_the_url_and_a_mangled_signature_gets_an_s3_error()
    {
        const string Header =
            "AWS4-HMAC-SHA256 Credential=K/19700101/r/s3/aws4_request, SignedHeaders=host;x-amz-date, Signature=00";
        string CodeOf(string target, string header, int minutes = 0) =>
            Assert
                .Throws<S3Exception>(() =>
                    new RequestSignature(
                        RequestTarget.Parse(target),
                        new HeaderDictionary { ["Authorization"] = header, ["x-amz-date"] = "19700101T000000Z" },
                        DateTimeOffset.UnixEpoch.AddMinutes(minutes)
                    ).Verify("GET", "secret")
                )
                .Code;

        Assert.Equal(
            ["SignatureDoesNotMatch", "RequestTimeTooSkewed", "RequestTimeTooSkewed"],
            [CodeOf("/", Header), CodeOf("/", Header, 16), CodeOf("/", Header, -16)]
        );
        for (var round = 0; round < 1000; round++)
        {
            var key = Text(8);
            var target = RequestTarget.Parse(
                $"/bucket/{RequestTarget.EncodePath(key)}?prefix={Uri.EscapeDataString(key)}"
            );
            Assert.Equal(("bucket", key, key), (target.Bucket, target.Key, target["prefix"]));
            CodeOf("/" + key, Header[.._random.Next(Header.Length)] + Text(2) + Header[_random.Next(Header.Length)..]);
        }
    }

    [Fact]
    public void Pages_of_any_size_list_each_key_or_prefix_once_in_byte_order()
    {
        static string BytesOf(string key) => Convert.ToHexString(Encoding.UTF8.GetBytes(key));
        for (var round = 0; round < 200; round++)
        {
            var objects = Enumerable
                .Range(0, 40)
                .Select(_ => Text(4))
                .Distinct()
                .Order(KeyOrder.Instance)
                .Select(key => new ListedObject("b", key))
                .ToList();
            var listed = new List<string>();
            for (var after = (string?)""; after is not null; )
            {
                var page = ListingPage.Of(objects, "", "/", after, _random.Next(1, 6));
                listed.AddRange(
                    page.Objects.Select(it => it.Key)
                        .Concat(page.Prefixes)
                        .Select(BytesOf)
                        .Order(StringComparer.Ordinal)
                );
                after = page.Next;
            }
            Assert.Equal(
                objects
                    .Select(it => BytesOf(it.Key.Split('/') is [var first, _, ..] ? first + "/" : it.Key))
                    .Distinct()
                    .Order(StringComparer.Ordinal),
                listed
            );
        }
    }

    private string Text(int maxFragments) =>
        string.Concat(_random.GetItems(Fragments, _random.Next(1, maxFragments + 1)));

    private async Task<byte[]> DecodeAsync(byte[] body)
    {
        using var chunks = new ChunkedBody(
            PipeReader.Create(new MemoryStream(body), new(bufferSize: 16, minimumReadSize: 1)),
            signatures: null
        );
        var (content, buffer) = (new List<byte>(), new byte[_random.Next(1, 100)]);
        while (await chunks.ReadAsync(buffer, TestContext.Current.CancellationToken) is > 0 and var count)
            content.AddRange(buffer[..count]);
        return [.. content];
    }
}
