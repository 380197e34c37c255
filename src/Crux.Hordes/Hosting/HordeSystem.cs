using Crux.Hordes.Peers;
using Crux.Hordes.Scopes;
using Crux.Intent.Hordes;
using Crux.Machines.Flock.Authority;
using Crux.Node.Systems;
using Crux.Placement;
using Crux.Plumbing;
using Crux.Services.Hordes;
using Crux.Store;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Crux.Hordes.Hosting;

/// <summary>Hordes on one node. It does nothing until the node has to do with one.</summary>
public sealed class HordeSystem : INodeSystem, IHordeAccess, IHordeRecords
{
    private readonly IGroupInfo _info;
    private readonly NodeContext _node;
    private readonly PeerOffers _offers;

    /// <summary>Makes the system, after group info.</summary>
    public HordeSystem(NodeContext node, IGroupInfo info)
    {
        _info = info;
        (_node, Mirror) = (node, new HordeMirror(node, info));
        _offers = new PeerOffers(node, Mirror);
        node.Operators.Hordes = this;
    }

    /// <summary>The calls that can be limited to a horde.</summary>
    public ScopeTable Scopes { get; } = new(CoreScopes.AddTo, PlacementScopes.AddTo, DataScopes.AddTo);

    /// <inheritdoc/>
    public IReadOnlyList<Google.Protobuf.Reflection.ServiceDescriptor> OperatorServices =>
        [HordeDesk.Descriptor, Federation.Descriptor];

    internal HordeMirror Mirror { get; }

    HordeAuthority IHordeRecords.Current => Mirror.Current;

    void IHordeRecords.Follow() => Mirror.Start();

    /// <inheritdoc/>
    public void AddServices(IServiceCollection services) =>
        services
            .AddSingleton(Mirror)
            .AddSingleton(_info)
            .AddSingleton<IHordeLookup>(new HordeLookup(_node, Mirror, _offers))
            .AddSingleton(new ScopeInterceptor(_node, _info, Mirror, Scopes))
            .AddSingleton(new Actions.ActionInterceptor(_node, _info, Mirror, Scopes))
            .AddGrpc(grpc =>
            {
                grpc.Interceptors.Add<Actions.ActionInterceptor>();
                grpc.Interceptors.Add<ScopeInterceptor>();
            });

    /// <inheritdoc/>
    public void MapOperatorServices(IEndpointRouteBuilder routes)
    {
        routes.MapGrpcService<HordeDeskService>();
        routes.MapGrpcService<FederationService>();
    }

    /// <inheritdoc/>
    public Task RunAsync(CancellationToken stopping) =>
        Loops.UntilFirstEndsAsync(
            stopping,
            Mirror.RunAsync,
            _offers.RunAsync,
            new PeerDriver(_node, _info, Mirror).RunAsync
        );

    /// <inheritdoc/>
    public Task LoadAsync(CancellationToken cancellationToken) => Mirror.LoadAsync(cancellationToken);

    /// <inheritdoc/>
    public async Task<bool?> ExistsAsync(string horde, CancellationToken cancellationToken)
    {
        // Only a sealed flock has group info, and so hordes.
        if (!Mirror.Loaded.IsCompleted && (await _node.Orders.LookAsync(CancellationToken.None)).Sealing.Uuid == 0)
            return false;
        await Mirror.LoadAsync(cancellationToken);
        return Mirror.Loaded.IsCompleted ? Mirror.Book.Hordes.ContainsKey(horde) : null;
    }

    /// <inheritdoc/>
    public bool IsGuest(Id128 key) =>
        NameOf(key) is not null
        || Mirror
            .Book.PeersByKey[key.ToString()]
            .Any(peer =>
                Mirror.Current.Accepts(peer.Document)
                && (
                    peer.Peering.Id == key.ToString()
                        ? _node.Clock.Time.GetUtcNow().ToUnixTimeMilliseconds() < peer.Peering.ExpiresUnixMs
                        : !peer.Contacts!.Ended || !peer.Peering.Removed
                )
            );

    /// <inheritdoc/>
    public bool Guards(string path) =>
        Scopes.Find(path) is { Needs: not HordeRights.None } || FederationService.Has(path);

    /// <inheritdoc/>
    public Func<Id128, OperatorRole> DeployersOf(string horde) =>
        key => Mirror.Current.RolesIn(horde, HordeRights.Deploy)(key);

    /// <inheritdoc/>
    public string? NameOf(Id128 key) =>
        Mirror.Book.Grants[key.ToString()].FirstOrDefault(Mirror.Current.Accepts)?.Record.Grant.Name;
}
