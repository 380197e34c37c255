using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Crux.Ingress.Serving;

/// <summary>Writes to the access log what is refused before it is a request.</summary>
/// <remarks>Thread-safe. Kestrel tells of a bad request through diagnostics, and of bad frames of HTTP/2 only in its log.</remarks>
internal sealed class RefusalLog(AccessLog log, Counters counters) : DiagnosticSource, ILoggerProvider, ILogger
{
    private const string BadRequest = "Microsoft.AspNetCore.Server.Kestrel.BadRequest",
        Http2Category = "Microsoft.AspNetCore.Server.Kestrel.Http2";

    private const string Trimmed = "The base method has this attribute. This one uses no reflection.";

    /// <summary>The id for a connection. Kestrel's log names only that.</summary>
    public static string IdOf(ClientConnection client) => $"{client.Text} ";

    public void Add(string client, int status, IHttpRequestFeature? request = null)
    {
        counters.Unrouted.Count(status, 0, "");
        var host = RouteTable<ServedRoute>.NameOf(request?.Headers.Host.ToString() ?? "");
        log.Add(new(client, request?.Method ?? "", host, request?.Path ?? "", status, 0, "", ""));
    }

    public override bool IsEnabled(string name) => name == BadRequest;

    [RequiresUnreferencedCode(Trimmed)]
    public override void Write(string name, object? value)
    {
        // A request whose answer has begun has its own line.
        if (
            value is IFeatureCollection features
            && features.Get<IHttpResponseFeature>() is { HasStarted: false } response
        )
            Add(
                features.GetRequiredFeature<ClientConnection>().Text,
                response.StatusCode,
                features.Get<IHttpRequestFeature>()
            );
    }

    public ILogger CreateLogger(string categoryName) => categoryName == Http2Category ? this : NullLogger.Instance;

    public bool IsEnabled(LogLevel logLevel) => logLevel == LogLevel.Debug;

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        if (
            eventId.Name
            is not ("Http2ConnectionError" or "Http2StreamError" or "Http2StreamResetAbort" or "HPackDecodingError")
        )
            return;
        var values = (state as IReadOnlyList<KeyValuePair<string, object?>> ?? []).Select(it => $"{it.Value}").ToList();
        // The ingress also resets streams itself, with other codes, and those have their line.
        if (values is [var id, ..] && (eventId.Name != "Http2StreamResetAbort" || values.Contains("PROTOCOL_ERROR")))
            Add(id.Split(' ')[0], StatusCodes.Status400BadRequest);
    }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public void Dispose() { }
}
