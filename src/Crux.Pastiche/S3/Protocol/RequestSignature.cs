using System.Globalization;
using Crux.Contracts.Files;
using Microsoft.AspNetCore.Http;

namespace Crux.Pastiche.S3.Protocol;

/// <summary>The SigV4 signature of a request, from its Authorization header or its presigned URL. Any region is accepted.</summary>
internal sealed class RequestSignature
{
    public const string Unsigned = "UNSIGNED-PAYLOAD",
        PayloadHeader = "x-amz-content-sha256";

    /// <summary>The parameters of a presigned URL.</summary>
    public static readonly string[] Parameters =
    [
        "X-Amz-Algorithm",
        "X-Amz-Credential",
        "X-Amz-Date",
        "X-Amz-Expires",
        "X-Amz-SignedHeaders",
        "X-Amz-Signature",
        "X-Amz-Content-Sha256",
    ];

    private const string TimeFormat = "yyyyMMdd'T'HHmmss'Z'";

    private static readonly TimeSpan MaxSkew = TimeSpan.FromMinutes(15),
        MaxLifetime = TimeSpan.FromDays(7);

    private readonly RequestTarget _target;
    private readonly IHeaderDictionary _headers;
    private readonly bool _isPresigned;
    private readonly string _scope,
        _timestamp,
        _signedHeaders,
        _signature;

    /// <summary>Reads the signature, and checks everything that needs no secret.</summary>
    public RequestSignature(RequestTarget target, IHeaderDictionary headers, DateTimeOffset now)
    {
        (_target, _headers, _isPresigned) = (target, headers, headers.Authorization.Count == 0);
        var (algorithm, rest) = _isPresigned
            ? (target["X-Amz-Algorithm"] ?? "", "")
            : RequestTarget.Split($"{headers.Authorization}", ' ');
        if (algorithm.Length == 0 && target["AWSAccessKeyId"] is null)
            throw S3Exception.Denied("The request is not signed. Make a key with 'crux s3 key new NAME'.");
        if (algorithm != SignatureChain.Algorithm)
            throw new S3Exception(
                400,
                "InvalidRequest",
                $"Only signature version 4 is supported. Set the client to {SignatureChain.Algorithm}."
            );
        var fields = rest.Split(',', StringSplitOptions.TrimEntries)
            .Select(field => RequestTarget.Split(field, '='))
            .ToLookup(field => field.Before, field => field.After);
        string Field(string name) =>
            (_isPresigned ? target[$"X-Amz-{name}"] : fields[name].FirstOrDefault())
            ?? throw Malformed($"it has no {name}");
        (AccessKey, _scope) = RequestTarget.Split(Field("Credential"), '/');
        (_signedHeaders, _signature) = (Field("SignedHeaders"), Field("Signature"));
        _timestamp = CheckTime(_isPresigned ? Field("Date") : (string?)headers["x-amz-date"] ?? headers.Date, now);
        if (_scope.Split('/') is not [var day, _, "s3", "aws4_request"] || day != _timestamp[..8])
            throw Malformed("its credential must be KEY/DATE/REGION/s3/aws4_request, with the date of the request");
        var mustBeSigned = headers
            .Keys.Where(name => name.StartsWith("x-amz-", StringComparison.OrdinalIgnoreCase))
            .Append("host");
        if (
            mustBeSigned
                .Except([.. _signedHeaders.Split(';'), PayloadHeader], StringComparer.OrdinalIgnoreCase)
                .FirstOrDefault() is
            { } unsigned
        )
            throw S3Exception.Denied($"The header {unsigned} is not signed.");
        PayloadHash = (string?)headers[PayloadHeader]
            ?? (
                _isPresigned ? target["X-Amz-Content-Sha256"] ?? Unsigned
                : headers.ContentLength > 0
                    ? throw new S3Exception(
                        400,
                        "InvalidRequest",
                        $"A request with a body needs the header {PayloadHeader}."
                    )
                : Checksum.Empty.Hex
            );
    }

    public string AccessKey { get; }

    /// <summary>The body's SHA-256, or the name of the way in which the body is protected.</summary>
    public string PayloadHash { get; }

    /// <summary>Checks the signature, and returns what checks those of the body.</summary>
    public SignatureChain Verify(string method, string secretKey)
    {
        var query = _target
            .Query.Where(pair => pair.Key != "X-Amz-Signature")
            .Select(pair => (Name: Uri.EscapeDataString(pair.Key), Value: Uri.EscapeDataString(pair.Value)))
            .OrderBy(pair => pair.Name, StringComparer.Ordinal)
            .Select(pair => $"{pair.Name}={pair.Value}");
        var headers = _signedHeaders
            .Split(';')
            .Distinct(StringComparer.OrdinalIgnoreCase)
            .Select(name =>
                $"{name}:{string.Join(' ', $"{_headers[name]}".Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries))}\n"
            );
        var rest = $"{string.Join('&', query)}\n{string.Concat(headers)}\n{_signedHeaders}";
        var chain = new SignatureChain(secretKey, _timestamp, _scope);
        // Some clients sign the path as they send it, and others in its canonical encoding. Both name the same key.
        string[] paths = [RequestTarget.EncodePath(_target.Path), _target.RawPath];
        // A presigned URL may leave the payload unsigned, whatever its user then declares about it.
        string[] payloads = _isPresigned ? [Unsigned, PayloadHash] : [PayloadHash];
        return paths.Any(path =>
            payloads.Any(payload => chain.AcceptRequest($"{method}\n{path}\n{rest}\n{payload}", _signature))
        )
            ? chain
            : throw S3Exception.WrongSignature();
    }

    private S3Exception Malformed(string why) =>
        new(
            400,
            _isPresigned ? "AuthorizationQueryParametersError" : "AuthorizationHeaderMalformed",
            $"The signature is malformed: {why}."
        );

    private string CheckTime(string? text, DateTimeOffset now)
    {
        if (
            !DateTimeOffset.TryParseExact(
                text,
                [TimeFormat, "R"],
                CultureInfo.InvariantCulture,
                DateTimeStyles.AssumeUniversal,
                out var signedAt
            )
        )
            throw S3Exception.Denied("The request needs a valid x-amz-date.");
        if (_isPresigned && _target["X-Amz-Expires"] is ['-', ..])
            throw S3Exception.Denied("The presigned URL has expired.");
        var lifetime = _isPresigned ? TimeSpan.FromSeconds(_target.NumberOf("X-Amz-Expires", int.MaxValue)) : MaxSkew;
        if (lifetime > MaxLifetime)
            throw Malformed($"X-Amz-Expires must be at most {MaxLifetime.TotalSeconds} seconds");
        if (_isPresigned && now - signedAt > lifetime)
            throw S3Exception.Denied("The presigned URL has expired.");
        return now - signedAt > lifetime || signedAt - now > MaxSkew
            ? throw new S3Exception(
                403,
                "RequestTimeTooSkewed",
                $"The request's time is more than {MaxSkew.TotalMinutes} minutes from the endpoint's, {now:u}. Check both clocks."
            )
            : signedAt.UtcDateTime.ToString(TimeFormat, CultureInfo.InvariantCulture);
    }
}
