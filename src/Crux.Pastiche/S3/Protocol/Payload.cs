using System.Buffers.Text;
using System.Globalization;
using Crux.Contracts.Files;
using Microsoft.AspNetCore.Http;

namespace Crux.Pastiche.S3.Protocol;

/// <summary>A request's body, with its length, signatures and checksums. Read it to its end, pass it to the <see cref="Consumers"/>, and then call <see cref="Verify"/>.</summary>
internal sealed class Payload : IDisposable
{
    private const string Signed = "STREAMING-AWS4-HMAC-SHA256-PAYLOAD",
        SignedWithTrailer = Signed + "-TRAILER",
        UnsignedWithTrailer = "STREAMING-UNSIGNED-PAYLOAD-TRAILER";
    private const int Md5Bytes = 16;

    private readonly HttpRequest _request;
    private readonly CancellationTokenSource _stall;
    private readonly ChunkedBody? _chunks;
    private readonly Checksum? _signedSum;
    private readonly List<string> _algorithms;
    private readonly Dictionary<string, Digest> _digests = [];
    private readonly long? _length;
    private long _readBytes;

    /// <param name="hasChecksums">False where the checksum headers describe something other than the body.</param>
    public Payload(S3Request request, bool hasChecksums = true)
    {
        var (headers, mode) = (request.Headers, request.PayloadHash);
        var isChunked = mode is Signed or SignedWithTrailer or UnsignedWithTrailer;
        if (!isChunked && mode != RequestSignature.Unsigned && !Checksum.TryParse(mode, out _signedSum, out _))
            throw S3Exception.Invalid(
                $"{RequestSignature.PayloadHeader} must be a SHA-256, {RequestSignature.Unsigned}, {Signed}, {SignedWithTrailer} or {UnsignedWithTrailer}."
            );
        if (!isChunked && $"{headers.ContentEncoding}".Contains("aws-chunked", StringComparison.OrdinalIgnoreCase))
            throw S3Exception.Invalid(
                $"A body in aws-chunked needs a STREAMING value in {RequestSignature.PayloadHeader}."
            );
        if (
            headers.ContentMD5.Count > 0
            && !(Base64.IsValid($"{headers.ContentMD5}", out var md5Bytes) && md5Bytes == Md5Bytes)
        )
            throw new S3Exception(400, "InvalidDigest", "Content-MD5 is not an MD5 in base64.");
        var trailing = $"{headers["x-amz-trailer"]}".ToLowerInvariant();
        if (trailing.Length > 0 && !Digest.Algorithms.Any(name => trailing == Digest.HeaderPrefix + name))
            throw S3Exception.Unsupported($"the trailer {trailing}");
        _algorithms =
        [
            .. Digest.Algorithms.Where(name =>
                hasChecksums
                && (headers.ContainsKey(Digest.HeaderPrefix + name) || trailing == Digest.HeaderPrefix + name)
            ),
        ];
        _length =
            !isChunked ? headers.ContentLength
            : long.TryParse(
                headers["x-amz-decoded-content-length"],
                NumberStyles.None,
                CultureInfo.InvariantCulture,
                out var length
            )
                ? length
            : null;
        (_request, _stall) = (request.Http.Request, CancellationTokenSource.CreateLinkedTokenSource(request.Aborted));
        _chunks = isChunked
            ? new ChunkedBody(_request.BodyReader, mode == UnsignedWithTrailer ? null : request.Signatures)
            : null;
    }

    /// <summary>The announced size of an object or a part.</summary>
    public long SizeBytes =>
        _length is not { } length
            ? throw new S3Exception(411, "MissingContentLength", "The request must state the length of its content.")
        : length > PasticheLimits.MaxFileBytes ? throw S3Exception.TooLarge()
        : length;

    /// <summary>Null for a body in HTTP's own chunks, which ends when its last chunk arrives.</summary>
    public long? SizeBytesIfKnown =>
        _length is null && _chunks is null && _request.Headers.TransferEncoding.Count > 0 ? null : SizeBytes;

    /// <summary>A checksum to compute even if the client has sent none.</summary>
    public string? Wanted { get; init; }

    /// <param name="hasSha256">Whether the caller computes the SHA-256 itself.</param>
    public List<Action<ReadOnlyMemory<byte>>> Consumers(bool hasSha256)
    {
        string?[] needed = [.. _algorithms, Wanted, Digest.Md5, _signedSum is null ? null : Digest.Sha256];
        foreach (var name in needed.OfType<string>().Distinct().Where(name => !hasSha256 || name != Digest.Sha256))
            _digests[name] = new Digest(name);
        return [.. _digests.Values.Select(digest => (Action<ReadOnlyMemory<byte>>)digest.Append)];
    }

    public async ValueTask<int> ReadAsync(Memory<byte> buffer)
    {
        try
        {
            _stall.CancelAfter(PasticheLimits.StallLimit);
            var count = await (
                _chunks?.ReadAsync(buffer, _stall.Token) ?? _request.Body.ReadAsync(buffer, _stall.Token)
            );
            _stall.CancelAfter(Timeout.InfiniteTimeSpan);
            if (_readBytes + count > PasticheLimits.MaxFileBytes)
                throw S3Exception.TooLarge();
            return (_readBytes += count) > _length || (count == 0 && _readBytes < _length)
                ? throw S3Exception.Incomplete()
                : count;
        }
        catch (IOException)
        {
            throw S3Exception.Incomplete();
        }
        catch (OperationCanceledException)
        {
            throw new S3Exception(
                400,
                "RequestTimeout",
                $"No bytes arrived for {PasticheLimits.StallLimit.TotalSeconds} s. Nothing was stored."
            );
        }
    }

    /// <summary>Checks every claim about the content, and puts its size, ETag and checksums into <paramref name="record"/>.</summary>
    public void Verify(ObjectRecord record, Checksum? sha256 = null)
    {
        byte[] ValueOf(string name) =>
            name == Digest.Sha256 && sha256 is not null ? Convert.FromHexString(sha256.Hex) : _digests[name].Value;
        if (_signedSum is not null && _signedSum != Checksum.FromHash(ValueOf(Digest.Sha256)))
            throw new S3Exception(
                400,
                "XAmzContentSHA256Mismatch",
                $"The content does not match {RequestSignature.PayloadHeader}. Nothing was stored."
            );
        if (_request.Headers.ContentMD5 is { Count: > 0 } md5 && md5 != Convert.ToBase64String(ValueOf(Digest.Md5)))
            throw Digest.Mismatch(Digest.Md5);
        if (_chunks?.Trailer.Keys.Except(_algorithms.Select(name => Digest.HeaderPrefix + name)).Any() == true)
            throw MalformedTrailer();
        foreach (var name in _algorithms)
        {
            var claimed = (string?)_request.Headers[Digest.HeaderPrefix + name]
                ?? _chunks?.Trailer.GetValueOrDefault(Digest.HeaderPrefix + name)
                ?? throw MalformedTrailer();
            record.Checksums[name] =
                claimed == Convert.ToBase64String(ValueOf(name)) ? claimed : throw Digest.Mismatch(name);
        }
        if (Wanted is not null)
            record.Checksums[Wanted] = Convert.ToBase64String(ValueOf(Wanted));
        (record.SizeBytes, record.Etag) = (_readBytes, Digest.EtagOf(ValueOf(Digest.Md5)));
    }

    public void Dispose()
    {
        foreach (var digest in _digests.Values)
            digest.Dispose();
        _chunks?.Dispose();
        _stall.Dispose();
    }

    private static S3Exception MalformedTrailer() =>
        new(400, "MalformedTrailerError", "The trailer is not what x-amz-trailer announced. Nothing was stored.");
}
