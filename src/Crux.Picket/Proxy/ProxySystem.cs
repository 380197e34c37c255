using Crux.Gateway;
using Crux.Node.Systems;
using Crux.Picket.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Crux.Picket.Proxy;

/// <summary>The daemon's side of the gateway, which carries <c>uses</c> and <c>crux connect</c>. None runs until something needs it.</summary>
public sealed class ProxySystem : INodeSystem
{
    private readonly NodeContext _node;
    private readonly GatewayDriver _gateway;
    private readonly OpenPortsDriver _ports;

    /// <summary>Makes the system, after picket.</summary>
    public ProxySystem(NodeContext node, PicketSystem picket)
    {
        _node = node;
        _gateway = new GatewayDriver(node, picket, new PicketReporter(node.Loggers.CreateLogger("Crux.Picket")));
        _ports = new OpenPortsDriver(node, picket, _gateway);
        picket.Starting = _gateway.ReserveAsync;
    }

    public GatewayDriver Gateway => _gateway;

    /// <inheritdoc/>
    public IReadOnlyList<Google.Protobuf.Reflection.ServiceDescriptor> OperatorServices => [ProxyDesk.Descriptor];

    /// <inheritdoc/>
    public IEnumerable<string> Warnings => _gateway.Troubles;

    /// <inheritdoc/>
    public Task<IReadOnlyList<Services.Operator.Finding>> ExamineAsync(CancellationToken cancellationToken) =>
        PicketFindings.Of(_gateway.Troubles.Select(text => ("gateway", (string?)text)));

    /// <inheritdoc/>
    public void AddServices(IServiceCollection services) =>
        services
            .AddSingleton(new ProxyDeskService(_node, _gateway))
            .AddSingleton(new ProxyPeersService(_node, _gateway));

    /// <inheritdoc/>
    public void MapOperatorServices(IEndpointRouteBuilder routes) => routes.MapGrpcService<ProxyDeskService>();

    /// <inheritdoc/>
    public void MapPeerServices(IEndpointRouteBuilder routes) => routes.MapGrpcService<ProxyPeersService>();

    /// <inheritdoc/>
    public async Task RunAsync(CancellationToken stopping)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        Task[] loops = [_gateway.RunAsync(ending.Token), _ports.RunAsync(ending.Token)];
        var first = await Task.WhenAny(loops);
        await ending.CancelAsync();
        await Task.WhenAll(loops).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first;
    }
}
