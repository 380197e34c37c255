using Crux.Client.Connect;
using Crux.Listening;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Crux.Client.Hosting;

/// <summary>A server for one service object, on an address of its own. Disposing it says goodbye, drains and closes.</summary>
internal sealed class ServedPoint : IServicePoint
{
    private readonly WebApplication _app;
    private readonly CallGauge _calls;
    private readonly CruxServiceOptions _options;
    private readonly IQuittable _owner;
    private readonly Func<NetAddress, PointRun?> _run;
    private readonly Func<ServedPoint, Task> _leave;
    private readonly CancellationTokenSource _stop;
    private readonly Task _following;
    private int _isDisposed;

    private ServedPoint(
        WebApplication app, PinnedListener listener, CallGauge calls, CallGate gate, CruxServiceOptions options, IQuittable owner, Func<NetAddress, PointRun?> run,
        Func<ServedPoint, Task> leave)
    {
        (_app, Listener, _calls, _options, _owner, _run, _leave, Address) = (app, listener, calls, options, owner, run, leave, listener.Address);
        State = app.Services.GetRequiredService<ServingState>();
        _stop = new CancellationTokenSource();
        _following = Task.Run(() => gate.RunAsync(_stop.Token));
    }

    public NetAddress Address { get; }

    public PinnedListener Listener { get; }

    public CallOutcomes Outcomes => _calls.Outcomes;

    public ServingState State { get; }

    public static async Task<ServedPoint> StartAsync<TService>(
        TService service, InstanceName instance, NetAddress bind, CruxProcess process, CruxServiceOptions options, ILoggerFactory logging,
        IQuittable owner, Func<NetAddress, PointRun?> run, Func<ServedPoint, Task> leave, Action<WebApplicationBuilder>? configure, CancellationToken cancellationToken)
        where TService : class
    {
        var calls = new CallGauge(process.Link.Time);
        var reporter = new ServiceReporter(logging.CreateLogger<PinnedListener>());
        var listener = new PinnedListener(process, new ServedKeys(process, [instance.ToString()], options.Group, options.KeyOverlap), reporter);
        var gate = new CallGate(process.Link, process.Nodes, options.Group, [instance], options.Callers, reporter);
        // The empty builder: nothing that watches files, so that a process may have hundreds of points.
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => listener.Listen(kestrel, bind.ToEndPoint()));
        builder.Services.AddSingleton<IConnectionListenerFactory, BoundedTransport>();
        builder.Services.Replace(ServiceDescriptor.Singleton<IHostLifetime, NoSignals>());
        builder.Services.AddSingleton(logging);
        builder.Services.AddRoutingCore();
        ServicePipeline.AddServices(builder.Services);
        builder.Services.AddGrpc(grpc => grpc.MaxReceiveMessageSize = options.MaxMessageBytes ?? grpc.MaxReceiveMessageSize);
        builder.Services.AddGrpcHealthChecks().AddCheck("serving", () => HealthCheckResult.Healthy());
        builder.Services.AddSingleton(service);
        builder.Services.AddSingleton(owner);
        configure?.Invoke(builder);
        var app = builder.Build();
        ServicePipeline.Use(app, calls, gate);
        ServicePipeline.Map<TService>(app, instance);
        ServicePipeline.MapStandard(app);
        try
        {
            await app.StartAsync(cancellationToken);
        }
        catch
        {
            await app.DisposeAsync();
            listener.Dispose();
            throw;
        }
        return new ServedPoint(app, listener, calls, gate, options, owner, run, leave);
    }

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) != 0)
            return;
        State.BeginDrain();
        _run(Address)?.BeginDrain();
        var (start, grace) = (_calls.Time.GetTimestamp(), _owner.Grace ?? _options.DrainGrace);
        await _calls.DrainAsync(_options.DrainQuiet, grace, CancellationToken.None);
        // While it still has its address: the next one there is another.
        await _leave(this);
        await State.EndStreamsAsync(ServingState.StreamLimit(grace, _options.StreamGrace, new Microsoft.Extensions.Hosting.HostOptions().ShutdownTimeout) - _calls.Time.GetElapsedTime(start), CancellationToken.None);
        await _app.StopAsync();
        await _app.DisposeAsync();
        await _stop.CancelAsync();
        await _following;
        Listener.Dispose();
        _stop.Dispose();
    }
}
