using Crux.Hordes.Scopes;
using Crux.Ingress.Certificates;
using Crux.Ingress.Operations;
using Crux.Ingress.Tables;
using Crux.Node.Systems;
using Crux.Picket.Proxy;
using Crux.Placement.Dean;
using Crux.Placement.Proctor;
using Crux.Services.Operator;
using Crux.Store;
using Crux.Store.Manifests;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using ServiceDescriptor = Google.Protobuf.Reflection.ServiceDescriptor;

namespace Crux.Ingress;

/// <summary>The daemon's side of the ingress. On a node that serves no routes, it only answers <c>crux ingress</c>.</summary>
public sealed class IngressSystem : INodeSystem, IDisposable
{
    /// <summary>Further troubles are only counted.</summary>
    private const int MaxFindings = 10;

    /// <summary><c>crux status</c> gives a system 2.5 seconds.</summary>
    private static readonly TimeSpan StatusLimit = TimeSpan.FromSeconds(2);

    private readonly GatewayDriver _gateway;
    private readonly IGroupInfo _info;
    private readonly ManifestSystem _manifests;
    private readonly ProctorSystem _proctor;
    private readonly NodeContext _node;
    private readonly TableDriver _tables;
    private readonly NodeOverview _own;
    private readonly FlockOverview _flock;
    private readonly IngressMetrics _metrics;

    /// <summary>Makes the system, after proctor.</summary>
    public IngressSystem(
        NodeContext node,
        IGroupInfo info,
        ManifestSystem manifests,
        GatewayDriver gateway,
        ProctorSystem proctor,
        IngressLink ingress,
        ScopeTable scopes
    )
    {
        _gateway = gateway;
        _info = info;
        _manifests = manifests;
        _proctor = proctor;
        var totals = new Totals();
        var addresses = new AddressStates(node);
        _node = node;
        _tables = new(node, info, manifests, gateway, ingress);
        _own = new(node, gateway, _tables, totals, addresses);
        _flock = new(node, () => _tables.Table is not null);
        _metrics = new(_tables, totals, node.Clock.Time);
        gateway.Links.IngressReported += bytes =>
        {
            var report = IngressReport.Parser.ParseFrom(bytes);
            totals.Add(report, _tables.Table, node.Clock.Now());
            if (report.Demand is { } demand)
                ingress.RequestsCounted(demand.Gateway, TableLoads.SamplesOf(report));
            addresses.Add(report.Addresses);
            _tables.Addresses.Add(report.Addresses);
            foreach (var route in report.Routes.Where(route => route.Route.Length > 0))
                node.RequestsRouted?.Invoke(
                    Serving.RouteCounter.ServiceOf(route.Route),
                    route.Statuses.Sum(),
                    route.Statuses[^1]
                );
        };
        ingress.ListCalls = service => totals.CallsOf(service, node.Clock.Now());
        gateway.AwaitsInstance = () => ingress.Duties.Current.Prepare.Count > 0;
        scopes.Include(IngressScopes.AddTo);

        // The leader gives the private keys and the DNS provider's secrets only to the nodes that proctor has chosen.

        var runs = manifests.RunsApplication;
        manifests.RunsApplication = (host, app) =>
            app == IngressKeys.App || (app == DnsChallenge.App && !runs(host, app))
                ? proctor.FindDriver()?.Deans.Snapshot.IngressNodes?.Contains(host) == true
                : runs(host, app);
        var lends = manifests.LendsSecret;
        manifests.LendsSecret = (host, app, reference) =>
            lends(host, app, reference)
            || (
                proctor.FindDriver()?.Deans.Snapshot is { } snapshot
                && snapshot.IngressNodes?.Contains(host) == true
                && PasswordRing.IsNamed(snapshot.Situation.Catalog, app, reference)
            );
    }

    /// <inheritdoc/>
    public IReadOnlyList<ServiceDescriptor> OperatorServices => [IngressDesk.Descriptor];

    /// <inheritdoc/>
    public async Task<IReadOnlyList<Finding>> AskOthersAsync(CancellationToken cancellationToken)
    {
        var troubles = (await _flock.GetAsync(new() { OnlyTroubles = true }, StatusLimit, cancellationToken)).Troubles;
        List<Finding> findings =
        [
            .. troubles
                .Take(MaxFindings)
                .Select(it => new Finding(it.Code, true, it.Text, it.Advice) { Service = it.Service }),
        ];
        if (troubles.Count > MaxFindings)
            findings.Add(new("ingress-more", true, "The ingress has further troubles.", "See 'crux ingress'."));
        return findings;
    }

    /// <inheritdoc/>
    public void AddServices(IServiceCollection services) =>
        services
            .AddSingleton(_ => new IngressDeskService(_node, _info, _manifests, _flock))
            .AddSingleton(_ => new IngressPeersService(_node, _info, _gateway, _proctor, _own));

    /// <inheritdoc/>
    public void MapOperatorServices(IEndpointRouteBuilder routes) => routes.MapGrpcService<IngressDeskService>();

    /// <inheritdoc/>
    public void MapPeerServices(IEndpointRouteBuilder routes) => routes.MapGrpcService<IngressPeersService>();

    /// <inheritdoc/>
    public Task RunAsync(CancellationToken stopping) => _tables.RunAsync(stopping);

    /// <inheritdoc/>
    public void Dispose() => _metrics.Dispose();
}
