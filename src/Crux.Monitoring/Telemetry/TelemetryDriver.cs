using System.Net;
using System.Net.Sockets;
using Crux.Node;
using Crux.Node.Systems;
using Crux.Pastiche.Hosting;
using Crux.Picket.Hosting;
using Crux.Placement.Proctor;
using Crux.Store;
using OpenTelemetry;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace Crux.Monitoring.Telemetry;

/// <summary>Runs the OpenTelemetry exporters.</summary>
internal sealed class TelemetryDriver(
    NodeContext node,
    GroupInfoSystem info,
    PicketSystem picket,
    PasticheSystem pastiche,
    PlacementView placement,
    TelemetryOptions options,
    OverviewSource overviews
) : IDisposable
{
    /// <summary>A collector that is away delays the node's stop by this, for each signal.</summary>
    private const int FlushMs = 1_000;

    /// <summary>Series of one metric of instances or services. Further ones are summed in an overflow series.</summary>
    private const int MaxSeries = 5_000;

    // Bound at once, so that a port in use fails the node's start.
    private readonly Socket? _socket = options.Listen is null ? null : Bind(options.Listen);
    private readonly MonitorReporter _reporter = new(node.Loggers);

    public async Task RunAsync(CancellationToken stopping)
    {
        try
        {
            await ExportAsync(stopping);
        }
        catch (Exception problem) when (!stopping.IsCancellationRequested)
        {
            Dispose();
            _reporter.TelemetryFailed(problem.Message);
        }
    }

    public void Dispose() => _socket?.Dispose();

    public static Socket Bind(IPEndPoint address)
    {
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(address);
            socket.Listen();
            return socket;
        }
        catch (SocketException problem)
        {
            socket.Dispose();
            throw new NodeStartException(
                $"Metrics can't be served on {address}: {problem.Message}. Give --metrics a free port on an address of this machine.",
                problem
            );
        }
    }

    private async Task ExportAsync(CancellationToken stopping)
    {
        var resource = ResourceBuilder
            .CreateEmpty()
            .AddService("fulcrum", serviceVersion: node.Facts.Version, serviceInstanceId: node.Facts.Id.ToString())
            .AddAttributes([
                new("crux.node", node.Facts.Name),
                new("crux.flock", node.Facts.FlockId),
                new("crux.rack", node.Facts.Rack),
            ])
            .AddTelemetrySdk()
            .AddEnvironmentVariableDetector();
        var builder = Sdk.CreateMeterProviderBuilder()
            .SetResourceBuilder(resource)
            .AddMeter("Crux.*", "System.Runtime")
            .AddView(instrument =>
                instrument.Meter.Name == NodeMetrics.Name
                    ? new MetricStreamConfiguration { CardinalityLimit = MaxSeries }
                    : null
            );
        if (_socket is not null)
            builder.AddPrometheusExporter();
        if (options.PushesMetrics)
            builder.AddOtlpExporter();
        using var instruments = new NodeMetrics(node, info, picket, pastiche, overviews);
        using var metrics = builder.Build();
        // Not Crux.Health, which has a span for each heartbeat.
        using var traces = options.PushesTraces
            ? Sdk.CreateTracerProviderBuilder()
                .SetResourceBuilder(resource)
                .AddSource(CallTelemetry.Name, "Crux.Reeve", "Crux.Steward")
                .AddOtlpExporter()
                .Build()
            : null;
        await using var server = _socket is null
            ? null
            : await MetricsEndpoint.StartAsync(_socket, metrics, node, placement, stopping);
        if (options.Listen is not null)
            _reporter.Serving(options.Listen);
        await instruments.RunAsync(stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        traces?.Shutdown(FlushMs);
        metrics.Shutdown(FlushMs);
    }
}
