using System.Net;
using System.Net.Sockets;
using Crux.Listening;
using Crux.Node.Systems;
using Crux.Placement.Proctor;
using Crux.Scheduling;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using OpenTelemetry.Metrics;

namespace Crux.Monitoring.Telemetry;

/// <summary>The HTTP server of <c>--metrics</c>. It has no authentication, so it only reads, and limits what a caller can cost.</summary>
internal sealed class MetricsEndpoint(NodeContext node, PlacementView placement, int port, CancellationToken stopping)
{
    /// <summary>Further connections are closed.</summary>
    private const int MaxConnections = 32;

    /// <summary>Proctor is asked at most once in this time.</summary>
    private static readonly TimeSpan StateAge = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private (Task<PlacementState>? State, Instant Until) _cached;

    public static async Task<WebApplication> StartAsync(
        Socket socket,
        MeterProvider metrics,
        NodeContext node,
        PlacementView placement,
        CancellationToken stopping
    )
    {
        var address = (IPEndPoint)socket.LocalEndPoint!;
        var builder = WebApplication.CreateEmptyBuilder(new() { ApplicationName = "crux" });
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel =>
            {
                (kestrel.AddServerHeader, kestrel.Limits.MaxConcurrentConnections, kestrel.Limits.MaxRequestBodySize) =
                    (false, MaxConnections, 0);
                kestrel.Listen(address);
            });
        builder
            .Services.AddSingleton<IHostLifetime, NoSignals>()
            .AddSingleton(metrics)
            .Configure<SocketTransportOptions>(sockets => sockets.CreateBoundListenSocket = _ => socket);
        var app = builder.Build();
        app.UseOpenTelemetryPrometheusScrapingEndpoint();
        app.Run(new MetricsEndpoint(node, placement, address.Port, stopping).DiscoverAsync);
        await app.StartAsync(stopping);
        return app;
    }

    private async Task DiscoverAsync(HttpContext context)
    {
        var (status, text) = context.Request.Path.Value switch
        {
            "/discovery/nodes" => ListNodes(),
            "/discovery/services" => ListServices(
                await GetStateAsync(),
                context.Request.Query["port"].FirstOrDefault() ?? "metrics"
            ),
            _ => (StatusCodes.Status404NotFound, "This server has /metrics, /discovery/nodes and /discovery/services."),
        };
        (context.Response.StatusCode, context.Response.ContentType) = (
            status,
            status == StatusCodes.Status200OK ? "application/json" : "text/plain; charset=utf-8"
        );
        await context.Response.WriteAsync(text + "\n", context.RequestAborted);
    }

    // After an error Prometheus keeps its last targets, which is better than a partial list.
    private static (int, string) ListServices(PlacementState state, string portName) =>
        state.Unavailable + state.Holding is { Length: > 0 } problem
            ? (StatusCodes.Status503ServiceUnavailable, problem)
            : (StatusCodes.Status200OK, ScrapeTargets.OfInstances(state.Instances, portName));

    private (int, string) ListNodes()
    {
        if (node.View.Current.IsPartial)
            node.Peers.Seek([], everybody: true);
        return (StatusCodes.Status200OK, ScrapeTargets.OfNodes(node.View.Current.Members, port));
    }

    private Task<PlacementState> GetStateAsync()
    {
        lock (_gate)
        {
            if (_cached.State is null || (_cached.State.IsCompleted && node.Clock.Now() > _cached.Until))
                _cached = (placement.GetStateAsync(new(), stopping), node.Clock.Now() + StateAge);
            return _cached.State;
        }
    }
}
