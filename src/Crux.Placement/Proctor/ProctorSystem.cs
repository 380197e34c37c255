using System.Runtime.CompilerServices;
using Crux.Contracts.Info;
using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Node.Bootstrap;
using Crux.Node.Systems;
using Crux.Pastiche;
using Crux.Placement.Commands;
using Crux.Placement.Dean;
using Crux.Placement.History;
using Crux.Placement.Muster;
using Crux.Placement.Operations;
using Crux.Plumbing;
using Crux.Scheduling.Leases;
using Crux.Scheduling.Proctor;
using Crux.Services;
using Crux.Services.Operator;
using Crux.Store;
using Crux.Store.Manifests;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using ServiceDescriptor = Google.Protobuf.Reflection.ServiceDescriptor;

namespace Crux.Placement.Proctor;

/// <summary>Runs proctor whenever this node is the flock's elected leader, each time under a new epoch that it raises in group info.</summary>
public sealed class ProctorSystem(NodeContext node, IGroupInfo info, DeanSystem dean, IHordeRecords hordes)
    : INodeSystem
{
    /// <summary>Above the report of a full node, and above all services of one list.</summary>
    private const int MaxMessageBytes = 16 << 20;

    /// <summary>Above a list with 16 MiB of secrets, their padding and their manifests.</summary>
    private const int MaxApplyBytes = 28 << 20;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);

    /// <summary>How long a caller waits for a proctor that is about to start.</summary>
    private static readonly TimeSpan StartWait = TimeSpan.FromSeconds(2);

    private readonly IntentReader _intent = new(node, info);
    private readonly ProctorQueries _queries = new(node, info, dean);
    private readonly LogConnections _logConnections = new(node.Peers);
    private readonly PlacementReporter _reporter = new(node.Loggers);
    private readonly SecretLoans _loans = new();
    private readonly Latest<Term> _term = new(new Term(null, Standing.Idle));

    public IReadOnlyList<ServiceDescriptor> OperatorServices => [Placements.Descriptor];

    public IReadOnlyList<ServiceDescriptor> ProcessServices => [Protos.Apps.Envoys.Descriptor];

    /// <summary>Names the node whose daemon is being replaced. Its instances still run, although it may be missing from the view.</summary>
    public Func<NodeId?> FindRestarting { get; set; } = () => null;

    internal MachineWatch Machines { get; } = new(node.View, node.Peers.IsSilentAsync, node.Clock.Time);

    internal ShutdownWatch Shutdowns { get; } = new(node);

    public PlacementView View => new(info, dean, this, _queries);

    /// <summary>Makes the system, and tells manifests and muster what the lists run.</summary>
    public static ProctorSystem Create(
        NodeContext node,
        IGroupInfo info,
        IPastiche pastiche,
        ManifestSystem manifests,
        MusterSystem muster,
        DeanSystem dean,
        IHordeRecords hordes
    )
    {
        var system = new ProctorSystem(node, info, dean, hordes);
        manifests.RunsApplication = (host, service) =>
            system._term.Current.Driver?.Runs(host, service) == true
            || system._loans.Has(host, service, node.Clock.Time.GetUtcNow().ToUnixTimeMilliseconds());
        muster.KeepInstances(async token => await ServiceNeeds.ListUsesAsync(system._intent, token));
        ServiceNeeds.Register(new RevisionStore(info), pastiche, manifests, system._intent);
        return system;
    }

    public Task<IReadOnlyList<Finding>> ExamineAsync(CancellationToken cancellationToken) =>
        ProctorFindings.ListAsync(node, info, _queries, cancellationToken);

    public void AddServices(IServiceCollection services) =>
        services
            .AddSingleton(this)
            .AddSingleton(_intent)
            .AddSingleton(_queries)
            .AddSingleton(_logConnections)
            .AddSingleton(_loans)
            .AddGrpc()
            .AddServiceOptions<ProctorPeersService>(options => options.MaxReceiveMessageSize = MaxMessageBytes)
            .AddServiceOptions<PlacementsService>(options => options.MaxReceiveMessageSize = MaxApplyBytes);

    public void MapOperatorServices(IEndpointRouteBuilder routes)
    {
        routes.MapGrpcService<PlacementsService>();
        routes.MapGrpcService<EnvoysService>();
    }

    public void MapPeerServices(IEndpointRouteBuilder routes)
    {
        routes.MapGrpcService<ProctorPeersService>();
        routes.MapGrpcService<EnvoyPeersService>();
        routes.MapGrpcService<OneOffPeersService>();
    }

    public async IAsyncEnumerable<Standing> FollowBootAsync(
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        await foreach (var term in _term.WatchAsync(cancellationToken))
            yield return term.Standing;
    }

    public async Task RunAsync(CancellationToken stopping)
    {
        await info.WhenCreatedAsync(stopping);
        await Loops.UntilFirstEndsAsync(
            stopping,
            LeadAsync,
            Machines.RunAsync,
            Shutdowns.RunAsync,
            new NeededNodeWatch(node, info).RunAsync
        );
    }

    private async Task LeadAsync(CancellationToken stopping)
    {
        while (true)
        {
            await node.View.WhenAsync(Leads, stopping);
            await Loops.UntilFirstEndsAsync(
                stopping,
                token => node.View.WhenAsync(view => !Leads(view), token),
                ServeAsync
            );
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
            return (
                await _term.WatchAsync(limit.Token).FirstAsync(term => term.Driver is not null, limit.Token)
            ).Driver!;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw CallFault.Refused(
                $"The scheduler is not running on {node.Facts.Name}: it needs an elected leader and a majority of the store nodes. See 'crux leader' and 'crux info status'."
            );
        }
    }

    private static bool Leads(GroupSnapshot view) => view.Grade == LeaderGrade.Fenced && view.Leader == view.Self;

    private async Task ServeAsync(CancellationToken cancellationToken)
    {
        for (var last = default(TermEnd); ; await Task.Delay(RetryDelay, node.Clock.Time, cancellationToken))
        {
            if (await TryRaiseEpochAsync(last, cancellationToken) is not { } intent)
                continue;
            var driver = new ProctorDriver(intent, node, info, this, hordes, _reporter);
            _reporter.TermBegan(intent.Epoch);
            _term.Publish(new Term(driver, Standing.Done));
            try
            {
                last = await driver.RunAsync(cancellationToken);
            }
            finally
            {
                _reporter.TermEnded();
                _term.Publish(new Term(null, Standing.Idle));
            }
        }
    }

    // Returns the intent with the new epoch.
    private async Task<IntentSnapshot?> TryRaiseEpochAsync(TermEnd last, CancellationToken cancellationToken)
    {
        try
        {
            var intent = IntentSnapshot.Of(await info.ListAsync(IntentKeys.All, cancellationToken));
            if (node.Clock.Now() >= node.View.FencedUntil)
                return null;
            var random = (ulong)Random.Shared.NextInt64(1, long.MaxValue);
            var (epoch, transaction) = EpochRules.Raise(
                intent,
                last,
                random,
                node.Clock.Time.GetUtcNow().ToUnixTimeMilliseconds()
            );
            if (!await TryCommitAsync(transaction, intent, cancellationToken))
                return null;
            intent = intent.UpdatedTo(await info.ListAsync(IntentKeys.All, cancellationToken));
            return intent.Epoch == epoch ? intent : null;
        }
        catch (GroupInfoException problem)
        {
            _reporter.StoreUnavailable(problem.Message);
            var lacking = problem.Fault == InfoFault.Refused ? "room in the store" : "a majority of the store nodes";
            _term.Publish(new Term(null, Standing.Waiting(lacking)));
            return null;
        }
    }

    private async Task<bool> TryCommitAsync(
        InfoTransaction transaction,
        IntentSnapshot intent,
        CancellationToken cancellationToken
    )
    {
        try
        {
            return (await info.CommitAsync(transaction, cancellationToken)).Succeeded;
        }
        catch (GroupInfoException problem) when (problem.Fault == InfoFault.Refused)
        {
            // A store that release 0.2.0 has filled has no reserve, and can do without its id until it has room.
            var essential = transaction with
            {
                Writes = [.. transaction.Writes.Where(write => write.Key != IntentKeys.Proctor)],
            };
            return (await info.CommitAsync(WritePlanner.FromReserve(essential, intent), cancellationToken)).Succeeded;
        }
    }

    private sealed record Term(ProctorDriver? Driver, Standing Standing);
}
