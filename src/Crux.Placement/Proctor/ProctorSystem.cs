using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Node.Bootstrap;
using Crux.Node.Systems;
using Crux.Placement.Muster;
using Crux.Placement.Operations;
using Crux.Scheduling.Proctor;
using Crux.Services;
using Crux.Store;
using Crux.Store.Manifests;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using ServiceDescriptor = Google.Protobuf.Reflection.ServiceDescriptor;

namespace Crux.Placement.Proctor;

/// <summary>Runs proctor whenever this node is the flock's elected leader, each time under a new epoch that it raises in group info.</summary>
internal sealed class ProctorSystem(NodeContext node) : INodeSystem
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);

    /// <summary>How long a caller waits for a proctor that is about to start.</summary>
    private static readonly TimeSpan StartWait = TimeSpan.FromSeconds(2);

    private readonly IGroupInfo _store = node.Get<IGroupInfo>();
    private readonly PlacementReporter _reporter = new(node.Loggers);
    private readonly Latest<Term> _term = new(new Term(null, Standing.Idle));

    public IReadOnlyList<ServiceDescriptor> OperatorServices => [Placements.Descriptor];

    public IReadOnlyList<ServiceDescriptor> ProcessServices => [Protos.Apps.Envoys.Descriptor];

    /// <summary>Names the node whose daemon is being replaced. Its instances still run, although it may be missing from the view.</summary>
    public Func<NodeId?> FindRestarting { get; set; } = () => null;

    /// <summary>Makes the system, and tells manifests and muster what the lists run.</summary>
    public static ProctorSystem Create(NodeContext node)
    {
        var system = new ProctorSystem(node);
        node.Get<ManifestSystem>().RunsApplication = (host, service) => system._term.Current.Driver?.Runs(host, service) == true;
        node.Get<MusterSystem>().KeepInstances(async token => await new IntentWriter(node).ListUsesAsync(token));
        ServiceNeeds.Register(node);
        return system;
    }

    public void AddServices(IServiceCollection services) => services.AddSingleton(this);

    public void MapOperatorServices(IEndpointRouteBuilder routes)
    {
        routes.MapGrpcService<PlacementsService>();
        routes.MapGrpcService<EnvoysService>();
    }

    public void MapPeerServices(IEndpointRouteBuilder routes)
    {
        routes.MapGrpcService<ProctorPeersService>();
        routes.MapGrpcService<EnvoyPeersService>();
    }

    public async IAsyncEnumerable<Standing> FollowBootAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var term in _term.WatchAsync(cancellationToken))
            yield return term.Standing;
    }

    public async Task RunAsync(CancellationToken stopping)
    {
        await _store.WhenCreatedAsync(stopping);
        while (true)
        {
            await node.View.WhenAsync(Leads, stopping);
            await Loops.UntilFirstEndsAsync(stopping, token => node.View.WhenAsync(view => !Leads(view), token), ServeAsync);
            _term.Publish(new Term(null, Standing.Idle));
        }
    }

    /// <summary>The running proctor, or null if this node has none now.</summary>
    public ProctorDriver? FindDriver() => _term.Current.Driver;

    /// <summary>The running proctor.</summary>
    /// <exception cref="Grpc.Core.RpcException">This node has none.</exception>
    public async Task<ProctorDriver> GetDriverAsync(CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(StartWait);
        try
        {
            return (await _term.WatchAsync(limit.Token).FirstAsync(term => term.Driver is not null, limit.Token)).Driver!;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw PlacementFault.Refused($"Proctor is not running on {node.Facts.Name}: it needs an elected leader and a majority of the keepers. See 'crux leader' and 'crux info status'.");
        }
    }

    private static bool Leads(GroupSnapshot view) => view.Grade == LeaderGrade.Fenced && view.Leader == view.Self;

    private async Task ServeAsync(CancellationToken cancellationToken)
    {
        for (var floor = 0UL; ; await Task.Delay(RetryDelay, node.Clock.Time, cancellationToken))
        {
            if (await TryRaiseEpochAsync(floor, cancellationToken) is not { } intent)
                continue;
            var driver = new ProctorDriver(new ProctorMachine(intent.Epoch, intent, Signatures.Of(node), node.Clock.Now(), _ => node.Clock.Time.GetUtcNow().ToUnixTimeMilliseconds()), node, _store, _reporter);
            _reporter.TermBegan(intent.Epoch);
            _term.Publish(new Term(driver, Standing.Done));
            try
            {
                await driver.RunAsync(cancellationToken);
            }
            finally
            {
                _reporter.TermEnded();
                _term.Publish(new Term(null, Standing.Idle));
            }
            floor = driver.HighestEpoch;
        }
    }

    private async Task<IntentSnapshot?> TryRaiseEpochAsync(ulong floor, CancellationToken cancellationToken)
    {
        try
        {
            var listing = await _store.ListAsync(IntentKeys.All, cancellationToken);
            if (node.Clock.Now() >= node.View.FencedUntil)
                return null;
            var intent = IntentSnapshot.Of(listing);
            var epoch = Math.Max(intent.Epoch, floor) + 1;
            var unchanged = new InfoCondition(IntentKeys.Epoch, listing.Entries.FirstOrDefault(entry => entry.Key == IntentKeys.Epoch)?.Revision ?? 0);
            var write = new InfoWrite(IntentKeys.Epoch, Encoding.ASCII.GetBytes(epoch.ToString(CultureInfo.InvariantCulture)));
            return (await _store.CommitAsync(new([unchanged], [write]), cancellationToken)).Succeeded ? intent with { Epoch = epoch } : null;
        }
        catch (GroupInfoException problem)
        {
            _reporter.StoreUnavailable(problem.Message);
            _term.Publish(new Term(null, Standing.Waiting("a majority of the keepers of group info")));
            return null;
        }
    }

    private sealed record Term(ProctorDriver? Driver, Standing Standing);
}
