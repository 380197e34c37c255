using Crux.Pastiche.S3.Keys;
using Microsoft.AspNetCore.Http;

namespace Crux.Pastiche.S3.Protocol;

/// <summary>A request whose signature has been checked. Its body has not been read.</summary>
internal sealed record S3Request(
    HttpContext Http,
    RequestTarget Target,
    Credential Credential,
    string PayloadHash,
    SignatureChain Signatures
)
{
    public string Bucket => Target.Bucket;

    public string Key => Target.Key;

    public IHeaderDictionary Headers => Http.Request.Headers;

    public HttpResponse Response => Http.Response;

    public CancellationToken Aborted => Http.RequestAborted;
}
