using System.Diagnostics;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Yarp.ReverseProxy.Forwarder;

namespace Crux.Ingress.Serving;

/// <summary>One try of one request on one instance. YARP calls it with the request and with the answer.</summary>
internal sealed class Attempt(InstanceCounter counter) : HttpTransformer
{
    /// <summary>The client needs a URL. The pool of an instance ignores its host.</summary>
    public const string Destination = "http://instance";

    private static readonly UriCreationOptions AsWritten = new()
    {
        DangerousDisablePathAndQueryCanonicalization = true,
    };

    private readonly bool _isFirst = counter.Begin();
    private bool _hasFailed;

    /// <summary>When the head of the answer came, by <see cref="Stopwatch"/>; 0 if none did.</summary>
    public long AnsweredAt { get; private set; }

    public override async ValueTask TransformRequestAsync(
        HttpContext httpContext,
        HttpRequestMessage proxyRequest,
        string destinationPrefix,
        CancellationToken cancellationToken
    )
    {
        await base.TransformRequestAsync(httpContext, proxyRequest, destinationPrefix, cancellationToken);
        // To decode the path and encode it again would change it, as with %252F.
        if (httpContext.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget is ['/', ..] target)
            proxyRequest.RequestUri = new Uri(Destination + target, AsWritten);
    }

    public override async ValueTask<bool> TransformResponseAsync(
        HttpContext httpContext,
        HttpResponseMessage? proxyResponse,
        CancellationToken cancellationToken
    )
    {
        var hasBody = await base.TransformResponseAsync(httpContext, proxyResponse, cancellationToken);
        if (proxyResponse is null)
            return hasBody;
        AnsweredAt = Stopwatch.GetTimestamp();
        _hasFailed = (int)proxyResponse.StatusCode >= StatusCodes.Status500InternalServerError;
        counter.Answer(_isFirst, _hasFailed);
        // The first event may be long in coming.
        if (
            httpContext.Response.ContentType?.StartsWith(RequestKinds.Events, StringComparison.OrdinalIgnoreCase)
            == true
        )
            await httpContext.Response.Body.FlushAsync(cancellationToken);
        return hasBody;
    }

    /// <summary>Call it once, when YARP has returned.</summary>
    /// <param name="hasFailed">Whether the instance is to blame for something other than its status.</param>
    public void End(bool hasFailed)
    {
        if (AnsweredAt == 0)
            counter.Answer(_isFirst, hasFailed);
        else if (hasFailed && !_hasFailed)
            counter.Fail();
    }
}
