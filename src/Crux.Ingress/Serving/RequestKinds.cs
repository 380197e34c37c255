using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Crux.Ingress.Serving;

/// <summary>What a request's head says about how it must be passed on. It does no IO.</summary>
internal static class RequestKinds
{
    private const string Events = "text/event-stream",
        Grpc = "application/grpc";

    /// <summary>A stream that moves no byte for so long is ended.</summary>
    private static readonly TimeSpan StreamTimeout = TimeSpan.FromHours(1);

    public static TimeSpan ForStream(TimeSpan timeout) => timeout < StreamTimeout ? StreamTimeout : timeout;

    public static bool IsEvents(string? type) => type?.StartsWith(Events, StringComparison.OrdinalIgnoreCase) == true;

    public static bool HasBody(HttpRequest request) =>
        request.HttpContext.Features.Get<IHttpRequestBodyDetectionFeature>()?.CanHaveBody == true;

    /// <summary>Whether it opens a WebSocket in HTTP/2.</summary>
    public static bool IsHttp2Upgrade(HttpRequest request) =>
        HttpMethods.IsConnect(request.Method)
        && request.HttpContext.Features.Get<IHttpExtendedConnectFeature>()?.IsExtendedConnect == true;

    /// <summary>The protocols to which a request in HTTP/1.1 asks to switch; null if it does not, or must not.</summary>
    public static string? FindUpgrade(HttpRequest request)
    {
        if (
            request.Headers.Upgrade.Count == 0
            || HasBody(request)
            || request.HttpContext.Features.Get<IHttpUpgradeFeature>()?.IsUpgradableRequest != true
        )
            return null;
        // After a switch to HTTP/2 or TLS, the client could send further requests that pass no route and no guard.
        var protocols = request.Headers.Upgrade.ToString();
        string[] barred = ["h2", "HTTP/", "TLS/"];
        var isBarred = protocols
            .Split(',', StringSplitOptions.TrimEntries)
            .Any(name => barred.Any(start => name.StartsWith(start, StringComparison.OrdinalIgnoreCase)));
        return isBarred ? null : protocols;
    }

    /// <summary>It needs HTTP/2 all the way. gRPC-Web does not.</summary>
    public static bool IsGrpc(HttpRequest request) =>
        HttpProtocol.IsHttp2(request.Protocol)
        && request.ContentType is { } type
        && type.StartsWith(Grpc, StringComparison.OrdinalIgnoreCase)
        && type[Grpc.Length..] is "" or ['+' or ';', ..];

    /// <summary>Whether it is a stream that may be silent for long.</summary>
    public static bool IsStream(HttpRequest request) =>
        request.Headers.Upgrade.Count > 0
        || HttpMethods.IsConnect(request.Method)
        || IsGrpc(request)
        || (request.Headers.Accept is [var accepted] && IsEvents(accepted));

    /// <summary>Whether it does no harm if an instance that may have seen it gets it again.</summary>
    public static bool IsRepeatable(HttpRequest request) =>
        (
            HttpMethods.IsGet(request.Method)
            || HttpMethods.IsHead(request.Method)
            || HttpMethods.IsOptions(request.Method)
        ) && !HasBody(request);

    /// <summary>Whether a gRPC call has ended with a fault of the server: unknown, internal, unavailable or data loss.</summary>
    /// <remarks>An exceeded deadline is none, because the client chooses the deadline.</remarks>
    public static bool HasGrpcFault(HttpResponse response)
    {
        const string Status = "grpc-status";
        var trailers = response.HttpContext.Features.Get<IHttpResponseTrailersFeature>()?.Trailers;
        return ((string?)response.Headers[Status] ?? trailers?[Status]) is "2" or "13" or "14" or "15";
    }
}
