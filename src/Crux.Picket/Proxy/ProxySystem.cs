using Crux.Node.Systems;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Crux.Picket.Proxy;

/// <summary>Carries the TCP connections of <c>uses</c> and <c>crux connect</c> over mutual TLS. It listens nowhere until one of them is used.</summary>
public sealed class ProxySystem : INodeSystem, IDisposable
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _stopping = new();
    private readonly PicketSystem _picket;
    private readonly ConnectionGate _gate;
    private readonly Dialer _dialer;
    private readonly TunnelServer _tunnels;
    private readonly UsePorts _ports;

    /// <summary>Makes the system, after picket.</summary>
    public ProxySystem(NodeContext node)
    {
        var key = new TunnelKey();
        _picket = node.Get<PicketSystem>();
        _gate = new ConnectionGate(node, _picket.Board);
        (_dialer, _tunnels) = (new Dialer(node, key, _gate), new TunnelServer(node, key, _gate, _stopping.Token));
        _ports = new UsePorts(_picket, _dialer, new PicketReporter(node.Loggers.CreateLogger("Crux.Picket")), _stopping.Token);
        _picket.Starting = _ports.Reserve;
    }

    /// <inheritdoc/>
    public IReadOnlyList<Google.Protobuf.Reflection.ServiceDescriptor> OperatorServices => [ProxyDesk.Descriptor];

    /// <inheritdoc/>
    public IEnumerable<string> Warnings => _ports.Problems.Values;

    /// <inheritdoc/>
    public void AddServices(IServiceCollection services) => services.AddSingleton(_tunnels).AddSingleton(_dialer);

    /// <inheritdoc/>
    public void MapOperatorServices(IEndpointRouteBuilder routes) => routes.MapGrpcService<ProxyDeskService>();

    /// <inheritdoc/>
    public void MapPeerServices(IEndpointRouteBuilder routes) => routes.MapGrpcService<TunnelServer>();

    /// <inheritdoc/>
    public async Task RunAsync(CancellationToken stopping)
    {
        try
        {
            await await Task.WhenAny(_gate.RunAsync(stopping), FollowInstancesAsync(stopping));
        }
        finally
        {
            await _stopping.CancelAsync();
            _ports.Dispose();
            _tunnels.Dispose();
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _dialer.Dispose();
        _stopping.Dispose();
    }

    private async Task FollowInstancesAsync(CancellationToken stopping)
    {
        await foreach (var _ in _picket.Board.WatchAsync(stopping))
        {
            for (_ports.Update(); _ports.Problems.Count > 0; _ports.Update())
                await Task.Delay(RetryDelay, stopping);
        }
    }
}
