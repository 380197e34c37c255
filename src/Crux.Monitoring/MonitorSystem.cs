using Crux.Hordes.Scopes;
using Crux.Monitoring.Alerts.Hosting;
using Crux.Monitoring.Events;
using Crux.Monitoring.History;
using Crux.Monitoring.Logging;
using Crux.Monitoring.Shipping;
using Crux.Monitoring.Surveys;
using Crux.Monitoring.Telemetry;
using Crux.Monitoring.Usage;
using Crux.Node;
using Crux.Node.Systems;
using Crux.Pastiche.Hosting;
using Crux.Picket.Hosting;
using Crux.Placement.Dean;
using Crux.Placement.Proctor;
using Crux.Scheduling.Proctor;
using Crux.Services.Operator;
using Crux.Store;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using ServiceDescriptor = Google.Protobuf.Reflection.ServiceDescriptor;

namespace Crux.Monitoring;

/// <summary>Records a node's events, answers surveys, sends alerts, and exports telemetry. It comes after all other systems.</summary>
public sealed class MonitorSystem : INodeSystem, IDisposable
{
    private readonly AlertSystem _alerts;
    private readonly NodeDisks _disks;
    private readonly EventDriver _events;
    private readonly HistoryDriver _history;
    private readonly ServiceLevels _levels;
    private readonly OverviewSource _overviews;
    private readonly SurveyDriver _surveys;
    private readonly RecentLog _log;
    private readonly ShippingDriver? _shipping;
    private readonly TelemetryDriver? _telemetry;

    /// <param name="alertsOf">Gets this system, whose warnings count too.</param>
    public MonitorSystem(
        NodeContext node,
        GroupInfoSystem info,
        PicketSystem picket,
        PasticheSystem pastiche,
        DeanSystem dean,
        PlacementView placement,
        ScopeTable scopes,
        Func<INodeSystem, AlertSystem> alertsOf,
        LogLevelOverrides daemonLevels,
        RecentLog log,
        Func<string, string?> variable
    )
    {
        _alerts = alertsOf(this);
        _events = new(node, picket);
        _levels = new(node.Clock);
        _overviews = new(node, placement);
        _log = log;
        var gaps = new ServiceGaps();
        node.Healthminder?.PlacedServices = () => gaps.Read(placement.FindSnapshot());
        _history = new(node, picket);
        _surveys = new(
            node,
            placement,
            new NodeAnswers(
                node,
                dean.Disk,
                new UsageSampler(node, picket),
                _events,
                _history.Book,
                _levels,
                daemonLevels
            )
        );
        _disks = new(node, picket, _surveys);
        scopes.Include(MonitorScopes.AddTo);
        var options = TelemetryOptions.Read(node.Options.Metrics, variable);
        if (options.PushesLogs)
        {
            _shipping = new(
                Path.Combine(node.FlockDirectory, "shipped-logs"),
                ShippingOptions.Read(variable),
                [("crux.node", node.Facts.Name), ("crux.flock", node.Facts.FlockId), ("crux.rack", node.Facts.Rack)],
                picket,
                dean.Logs,
                dean.ListOf,
                node.Clock.Time
            );
        }
        if (options.IsOn)
            _telemetry = new(node, info, picket, pastiche, placement, options, _overviews);
    }

    /// <inheritdoc/>
    public IReadOnlyList<ServiceDescriptor> OperatorServices => [MonitorDesk.Descriptor, .. _alerts.OperatorServices];

    /// <inheritdoc/>
    public IEnumerable<string> Warnings => _alerts.Warnings.Concat(_shipping?.Warning is { } warning ? [warning] : []);

    /// <inheritdoc/>
    public IReadOnlyList<ServiceDescriptor> ProcessServices => [Protos.LogLevels.Descriptor];

    /// <summary>Throws the <see cref="NodeStartException"/> that a start with these settings would. It opens the port for a moment.</summary>
    /// <param name="variable">Reads the <c>OTEL_*</c> variables.</param>
    public static void CheckSettings(CruxNodeOptions options, Func<string, string?> variable)
    {
        if (TelemetryOptions.Read(options.Metrics, variable).Listen is { } address)
            TelemetryDriver.Bind(address).Dispose();
    }

    /// <inheritdoc/>
    public Task<IReadOnlyList<Finding>> ExamineAsync(CancellationToken cancellationToken) =>
        _alerts.ExamineAsync(cancellationToken);

    /// <inheritdoc/>
    public void AddServices(IServiceCollection services)
    {
        _alerts.AddServices(services);
        services
            .AddSingleton(_levels)
            .AddSingleton(_overviews)
            .AddSingleton(_surveys)
            .AddSingleton(_log)
            .AddSingleton(_events.Lost);
        services.AddSingleton(_disks);
        services.AddSingleton(new IntentEvents(_events)).AddGrpc(grpc => grpc.Interceptors.Add<IntentEvents>());
        if (_telemetry is not null)
            services.AddSingleton<CallTelemetry>().AddGrpc(grpc => grpc.Interceptors.Add<CallTelemetry>());
    }

    /// <inheritdoc/>
    public void MapOperatorServices(IEndpointRouteBuilder routes)
    {
        routes.MapGrpcService<MonitorDeskService>();
        routes.MapGrpcService<LogLevelsService>();
        _alerts.MapOperatorServices(routes);
    }

    /// <inheritdoc/>
    public void MapPeerServices(IEndpointRouteBuilder routes)
    {
        routes.MapGrpcService<MonitorPeersService>();
        _alerts.MapPeerServices(routes);
    }

    /// <inheritdoc/>
    public Task RunAsync(CancellationToken stopping) =>
        Task.WhenAll(
            _alerts.RunAsync(stopping),
            _events.RunAsync(stopping),
            _history.RunAsync(stopping),
            _shipping?.RunAsync(stopping) ?? Task.CompletedTask,
            _telemetry?.RunAsync(stopping) ?? Task.CompletedTask
        );

    /// <inheritdoc/>
    public void Dispose()
    {
        _levels.Dispose();
        _shipping?.Dispose();
        _telemetry?.Dispose();
    }
}
