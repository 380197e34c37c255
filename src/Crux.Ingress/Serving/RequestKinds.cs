using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Crux.Ingress.Serving;

/// <summary>What a request's head says about how it must be passed on. It does no IO.</summary>
internal static class RequestKinds
{
    public const string Events = "text/event-stream";

    private const string Grpc = "application/grpc";

    /// <summary>It needs HTTP/2 all the way. gRPC-Web does not.</summary>
    public static bool IsGrpc(HttpRequest request) =>
        request.ContentType is { } type
        && type.StartsWith(Grpc, StringComparison.OrdinalIgnoreCase)
        && type[Grpc.Length..] is "" or ['+' or ';', ..];

    /// <summary>Whether it is a stream that may be silent for long.</summary>
    public static bool IsStream(HttpRequest request) =>
        request.Headers.Upgrade.Count > 0
        || HttpMethods.IsConnect(request.Method)
        || IsGrpc(request)
        || request.Headers.Accept is [{ } accepted] && accepted.StartsWith(Events, StringComparison.OrdinalIgnoreCase);

    /// <summary>Whether it does no harm if an instance that may have seen it gets it again.</summary>
    public static bool IsRepeatable(HttpRequest request) =>
        (
            HttpMethods.IsGet(request.Method)
            || HttpMethods.IsHead(request.Method)
            || HttpMethods.IsOptions(request.Method)
        )
        && request.HttpContext.Features.Get<IHttpRequestBodyDetectionFeature>()?.CanHaveBody != true;

    /// <summary>Whether a gRPC call has ended with a fault of the server: unknown, deadline exceeded, internal, unavailable or data loss.</summary>
    public static bool HasGrpcFault(HttpResponse response)
    {
        const string Status = "grpc-status";
        var trailers = response.HttpContext.Features.Get<IHttpResponseTrailersFeature>()?.Trailers;
        return ((string?)response.Headers[Status] ?? trailers?[Status]) is "2" or "4" or "13" or "14" or "15";
    }
}
