using System.Net;
using Crux.Ingress.Serving;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Yarp.ReverseProxy.Forwarder;

namespace Crux.Ingress.Forwarding;

/// <summary>One request that YARP passes on: to an instance in HTTP/2, or from a WebSocket in HTTP/2 to one in HTTP/1.</summary>
internal sealed class Http2Exchange(Attempt attempt) : HttpTransformer
{
    /// <summary>The client needs a URL. The pool of an instance ignores its host.</summary>
    public const string Destination = "http://instance";

    private static readonly UriCreationOptions AsWritten = new()
    {
        DangerousDisablePathAndQueryCanonicalization = true,
    };

    /// <summary>YARP takes these for headers of one connection.</summary>
    private static readonly string[] Dropped = ["Upgrade-Insecure-Requests", "Proxy-Authorization"];

    public async ValueTask<Ending> RunAsync(
        IHttpForwarder yarp,
        HttpContext context,
        HttpMessageInvoker client,
        Version version,
        TimeSpan timeout
    )
    {
        var config = new ForwarderRequestConfig
        {
            Version = version,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            ActivityTimeout = timeout,
        };
        attempt.NoteSent();
        var error = await yarp.SendAsync(context, Destination, client, config, this);
        if (error == ForwarderError.None)
            return RequestKinds.HasGrpcFault(context.Response) ? Ending.Failed : Ending.Answered;
        if (FindUndelivered(context.GetForwarderErrorFeature()?.Exception) is { } undelivered)
            throw undelivered;
        // An instance can't answer a request that the client has not finished.
        var awaitsClient = RequestKinds.HasBody(context.Request) && !context.Request.CheckTrailersAvailable();
        if (error == ForwarderError.RequestBodyClient)
            attempt.ClientStatus = context.Response.StatusCode;
        return error switch
        {
            ForwarderError.Request => Ending.Lost,
            ForwarderError.RequestTimedOut when !awaitsClient => Ending.TimedOut,
            ForwarderError.RequestCanceled when !awaitsClient => Ending.ClientLeft,
            ForwarderError.ResponseHeaders or ForwarderError.ResponseBodyDestination => Ending.Failed,
            ForwarderError.RequestBodyDestination when attempt.AnsweredAt == 0 => Ending.Failed,
            // YARP has reset the client's stream itself if the answer is not whole.
            _ when context.Response.HasStarted => Ending.Answered,
            _ => Ending.ClientFailed,
        };
    }

    public override async ValueTask TransformRequestAsync(
        HttpContext httpContext,
        HttpRequestMessage proxyRequest,
        string destinationPrefix,
        CancellationToken cancellationToken
    )
    {
        await base.TransformRequestAsync(httpContext, proxyRequest, destinationPrefix, cancellationToken);
        foreach (var name in Dropped)
        {
            if (httpContext.Request.Headers.TryGetValue(name, out var values))
                proxyRequest.Headers.TryAddWithoutValidation(name, (IEnumerable<string?>)values);
        }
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
        attempt.NoteAnswer((int)proxyResponse.StatusCode);
        // The first event or message may be long in coming. A gRPC call that has only a head must end with that head.
        var isGrpcStream =
            RequestKinds.IsGrpc(httpContext.Request)
            && proxyResponse.StatusCode == HttpStatusCode.OK
            && !proxyResponse.Headers.NonValidated.Contains("grpc-status");
        if (isGrpcStream || RequestKinds.IsEvents(httpContext.Response.ContentType))
            await httpContext.Response.Body.FlushAsync(cancellationToken);
        return hasBody;
    }

    private static NotDeliveredException? FindUndelivered(Exception? problem) =>
        problem is null ? null : problem as NotDeliveredException ?? FindUndelivered(problem.InnerException);
}
