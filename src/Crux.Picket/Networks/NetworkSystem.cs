using Crux.Node.Systems;
using Crux.Picket.Hosting;
using Crux.Picket.Proxy;
using Crux.Store;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Crux.Picket.Networks;

/// <summary>Gives private instances their addresses, and tells the node's router who may call whom. It sleeps on a node without any.</summary>
public sealed class NetworkSystem : INodeSystem, IDisposable
{
    private readonly NodeContext _node;
    private readonly NetworkTroubles _troubles;
    private readonly NetworkDriver _driver;

    /// <summary>Makes the system, after picket and the proxy.</summary>
    public NetworkSystem(NodeContext node, IGroupInfo info, PicketSystem picket, GatewayDriver gateway)
    {
        _node = node;
        _troubles = new(new PicketReporter(node.Loggers.CreateLogger("Crux.Picket")));
        _driver = new(node, new(node, info), picket, gateway, _troubles);
        gateway.Links.Dropped += _troubles.CountDrops;
        picket.Addressing = _driver.LeaseAsync;
    }

    /// <inheritdoc/>
    public IEnumerable<string> Warnings => _troubles.All.Select(it => it.Text!);

    /// <inheritdoc/>
    public Task<IReadOnlyList<Services.Operator.Finding>> ExamineAsync(CancellationToken cancellationToken) =>
        PicketFindings.Of(_troubles.All);

    /// <inheritdoc/>
    public IEnumerable<Services.Operator.Finding> ExaminePeer(NodeId peer) =>
        PicketFindings.List([("links", _troubles.OfPeer(peer))]);

    /// <inheritdoc/>
    public void AddServices(IServiceCollection services) =>
        services.AddSingleton(new NetworkPeersService(_node, _driver));

    /// <inheritdoc/>
    public void MapPeerServices(IEndpointRouteBuilder routes) => routes.MapGrpcService<NetworkPeersService>();

    /// <inheritdoc/>
    public Task RunAsync(CancellationToken stopping) => _driver.RunAsync(stopping);

    /// <inheritdoc/>
    public void Dispose()
    {
        _driver.Dispose();
        _troubles.Dispose();
    }
}
