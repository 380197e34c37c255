using System.Collections.Concurrent;
using System.Threading.Channels;
using Crux.Client.Connect;
using Crux.Client.Selection;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging;

namespace Crux.Client.Hosting;

/// <summary>
/// The network as a service that runs its own points sees it, and the run of that service: its beats are carried to the node, one
/// conversation for each address. Thread-safe.
/// </summary>
internal sealed class ServiceNetwork(
    InstanceName instance, CruxServiceOptions options, CruxClientOptions clientOptions, CruxProcess process, ILoggerFactory logging, CancellationTokenSource quit)
    : IServiceNetwork, IQuittable, IAsyncDisposable
{
    /// <summary>Beats that may wait; the oldest is dropped, because the newest says more.</summary>
    private const int MaxWaitingBeats = 16;

    private readonly ServiceReporter _reporter = new(logging.CreateLogger<ServiceNetwork>());
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentDictionary<NetAddress, PointRun> _runs = new();
    private readonly ConcurrentDictionary<NetAddress, ServedPoint> _served = new();
    private readonly ConcurrentDictionary<string, Lazy<CruxChannel>> _channels = new(StringComparer.Ordinal);
    private readonly string _instanceId = options.InstanceId ?? Guid.CreateVersion7().ToString("n");

    public NetAddress Address
    {
        get
        {
            var own = process.Client(Name).Node?.Address;
            return (NetAddress.TryParse(own, out var told) ? told : Bound).WithPort(0);
        }
    }

    public ByteString? Node => process.Client(Name).Node?.NodeId;

    public TimeSpan? Grace { get; private set; }

    // Whom it calls knows it as what it serves, unless it is told to say something else.
    private string Name => clientOptions.ClientName ??= instance.ToString();

    private NetAddress Bound => NetAddress.From(BindAddress.Parse(options.Bind));

    /// <summary>Runs the service until it returns, then takes leave of the node.</summary>
    public async Task RunAsync(CruxServiceMethod service)
    {
        var beats = Channel.CreateBounded<Heartbeat[]>(new BoundedChannelOptions(MaxWaitingBeats) { FullMode = BoundedChannelFullMode.DropOldest });
        // Who this is and where: known at once where a reeve answers, and not waited for where none does.
        _ = process.Client(Name);
        var carrying = CarryAsync(beats.Reader);
        using var draining = quit.Token.Register(BeginDrain);
        try
        {
            await service(quit.Token, beats.Writer, this);
        }
        finally
        {
            beats.Writer.TryComplete();
            await carrying;
            foreach (var run in _runs.Values)
                await run.LeaveAsync();
        }
    }

    public Task<IServicePoint> ServeAsync<TService>(TService service, CancellationToken cancellationToken) where TService : class =>
        StartAsync(service, configure: null, cancellationToken);

    public async Task<IServicePoint> StartAsync<TService>(TService service, Action<WebApplicationBuilder>? configure, CancellationToken cancellationToken) where TService : class
    {
        var point = await ServedPoint.StartAsync(service, instance, Bound, process, options, logging, this, address => _runs.GetValueOrDefault(address), LeaveAsync, configure, cancellationToken);
        _served[point.Address] = point;
        return point;
    }

    public CallInvoker Connect(string selector)
    {
        var parsed = Selector.Parse(selector);
        // Lazy: of several that ask first at once each would make one, and a channel that nobody keeps goes on watching.
        return _channels.GetOrAdd(parsed.ToString(), _ => new(() => new CruxChannel(new Route(Lease(), parsed, clientOptions)))).Value.CreateCallInvoker();
    }

    public void Quit(string caller, string reason, TimeSpan? grace)
    {
        _reporter.QuitAsked(caller, reason);
        Grace = grace;
        _ = Task.Run(quit.Cancel);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var point in _served.Values)
            await point.DisposeAsync();
        foreach (var channel in _channels.Values)
            await channel.Value.DisposeAsync();
        await _stop.CancelAsync();
        foreach (var run in _runs.Values)
            await run.DisposeAsync();
        _stop.Dispose();
    }

    private void BeginDrain()
    {
        foreach (var point in _served.Values)
            point.State.BeginDrain();
        foreach (var run in _runs.Values)
            run.BeginDrain();
    }

    private void Publish(ServedPoint point, Heartbeat[] beats)
    {
        point.State.Report(beats[^1].Status);
        RunOf(point).Publish(beats);
    }

    private async Task LeaveAsync(ServedPoint point)
    {
        if (_runs.TryGetValue(point.Address, out var run))
            await run.LeaveAsync();
        // Not before: a beat that was under way would begin another life there.
        _served.TryRemove(point.Address, out _);
        if (_runs.TryRemove(point.Address, out run))
            await run.DisposeAsync();
    }

    private CruxProcess Lease() => CruxProcess.Lease(options.Socket, options.ReconnectPause, options.HoldPeriod);

    private async Task CarryAsync(ChannelReader<Heartbeat[]> beats)
    {
        await foreach (var beat in beats.ReadAllAsync())
        {
            foreach (var together in beat.Where(IsOwn).GroupBy(PointOf))
            {
                if (together.Key is { } point)
                    Publish(point, [.. together]);
                else
                    _reporter.Refused($"a heartbeat is for {together.First().Address?.ToString() ?? "no address"}, where nothing is served: serve first, and take the address of what ServeAsync returns");
            }
        }
    }

    // A point's key is signed for the one instance, and callers would not take it for another.
    private bool IsOwn(Heartbeat beat)
    {
        if (beat.Instance.Equals(instance))
            return true;
        _reporter.Refused($"a heartbeat is for {beat.Instance}, and this service is {instance}: name what its [CruxService] says");
        return false;
    }

    private ServedPoint? PointOf(Heartbeat beat) => beat.Address is not { } address
        ? _served.Values.FirstOrDefault()
        : _served.GetValueOrDefault(address) ?? _served.Values.FirstOrDefault(point => point.Address.IsAny && point.Address.Port == address.Port);

    private PointRun RunOf(ServedPoint point) => _runs.GetOrAdd(point.Address, address =>
    {
        var run = new PointRun(address, $"{_instanceId}-{address.Port}", process, point.Listener.Keys, point.Outcomes, options, _reporter, _stop.Token);
        if (quit.IsCancellationRequested)
            run.BeginDrain();
        return run;
    });
}
