using Crux.Hordes.Scopes;
using Crux.Intent.Hordes;
using Crux.Monitoring.Alerts.Sending;
using Crux.Node.Systems;
using Crux.Placement.Proctor;
using Crux.Plumbing;
using Crux.Services.Operator;
using Crux.Store;
using Crux.Store.Manifests;
using Crux.Store.Secrets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using ServiceDescriptor = Google.Protobuf.Reflection.ServiceDescriptor;

namespace Crux.Monitoring.Alerts.Hosting;

/// <summary>Sends what <c>crux status</c> warns of. Until a receiver is added, it only answers <c>crux check</c>.</summary>
public sealed class AlertSystem : INodeSystem
{
    /// <summary>A receiver that fails for this long is a problem itself, of which the others are told.</summary>
    private static readonly TimeSpan FailureGrace = TimeSpan.FromMinutes(1);

    private readonly NodeContext _node;
    private readonly ReceiverStore _store;
    private readonly ReceiverCache _cache;
    private readonly WarningBoard _warnings;
    private readonly SignSource _signs;
    private readonly AlertDriver _driver;
    private readonly AlertAnswers _answers;

    /// <param name="systems">The systems that warn of something.</param>
    public AlertSystem(
        NodeContext node,
        GroupInfoSystem info,
        ManifestSystem manifests,
        PlacementView placement,
        ScopeTable scopes,
        IReadOnlyList<INodeSystem> systems
    )
    {
        var sender = new AlertSender(node.Facts.FlockId.Split('/')[^1], node.Clock.Time);
        _node = node;
        _store = new(node, info, manifests);
        _cache = new(node, info, _store);
        _warnings = new(node, systems);
        _signs = new(node, info, placement, systems, _warnings);
        _driver = new(node, _cache, _signs, sender);
        _answers = new(node, _store, _cache, _signs, _driver, sender);
        scopes.Include(AddScopes);

        // Only the nodes that have the keys of all secrets anyway get the URLs.
        var runs = manifests.RunsApplication;
        manifests.RunsApplication = (host, app) =>
            app == ReceiverStore.App ? SystemSecrets.HoldersIn(node.View.Current).Contains(host) : runs(host, app);
    }

    /// <inheritdoc/>
    public IReadOnlyList<ServiceDescriptor> OperatorServices => [AlertDesk.Descriptor];

    /// <inheritdoc/>
    public IEnumerable<string> Warnings => ListFindings().Select(it => $"{it.What} {it.Remedy}");

    /// <inheritdoc/>
    public Task<IReadOnlyList<Finding>> ExamineAsync(CancellationToken cancellationToken) =>
        Task.FromResult<IReadOnlyList<Finding>>(ListFindings());

    /// <inheritdoc/>
    public void AddServices(IServiceCollection services) =>
        services
            .AddSingleton(_ => new AlertDeskService(_node, _store, _answers))
            .AddSingleton(_ => new AlertPeersService(_node, _driver, _warnings, _answers));

    /// <inheritdoc/>
    public void MapOperatorServices(IEndpointRouteBuilder routes) => routes.MapGrpcService<AlertDeskService>();

    /// <inheritdoc/>
    public void MapPeerServices(IEndpointRouteBuilder routes) => routes.MapGrpcService<AlertPeersService>();

    /// <inheritdoc/>
    public async Task RunAsync(CancellationToken stopping)
    {
        // It ends at once on a node whose view tells of no departures.
        var departures = _signs.RunAsync(stopping);
        try
        {
            await Loops.UntilFirstEndsAsync(stopping, _cache.RunAsync, _warnings.RunAsync, _driver.RunAsync);
        }
        finally
        {
            if (stopping.IsCancellationRequested)
                await departures.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    // A horde's operators may check their own services. Only the flock's operators have receivers.
    private static void AddScopes(ScopeTable table) =>
        table.Add<AlertFilter, ProblemListing>(
            AlertDesk.Descriptor,
            "Check",
            HordeRights.View,
            (filter, call) => filter.Horde = call.Horde,
            (reply, call) => call.Localize(reply)
        );

    private List<Finding> ListFindings()
    {
        var failing = _driver
            .ListFailing(FailureGrace)
            .Select(it => new Finding(
                "alert-undelivered",
                true,
                $"Alerts do not reach {it.Name}. {it.Failure}",
                $"Try it with 'crux alert test {it.Name}'."
            ));
        var restored = _cache
            .Current.Receivers.Where(_store.IsRestored)
            .Select(it => new Finding(
                "alert-restored",
                true,
                $"Alerts are not sent to {it.Name}, because it came with a restore.",
                $"Unless this site is a trial, run 'crux alert test {it.Name}'."
            ));
        return [.. failing, .. restored];
    }
}
