using Crux.Backups.Leader;
using Crux.Backups.Operations;
using Crux.Backups.Volumes;
using Crux.Hordes.Scopes;
using Crux.Node.Systems;
using Crux.Pastiche.Hosting;
using Crux.Picket.Hosting;
using Crux.Placement.Proctor;
using Crux.Services.Operator;
using Crux.Store;
using Crux.Store.Manifests;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using ServiceDescriptor = Google.Protobuf.Reflection.ServiceDescriptor;

namespace Crux.Backups;

/// <summary>Snapshots of volumes and of the site. Until a target is set, it only answers <c>crux backup</c>.</summary>
public sealed class BackupSystem : INodeSystem, IDisposable
{
    /// <summary>Further troubles are only counted.</summary>
    private const int MaxFindings = 10;

    /// <summary><c>crux status</c> gives a system 2.5 seconds.</summary>
    private static readonly TimeSpan StatusLimit = TimeSpan.FromSeconds(2);

    private readonly NodeContext _node;
    private readonly TargetStore _targets;
    private readonly LocalJobs _local;
    private readonly BackupDriver _driver;
    private readonly BackupMetrics _metrics;

    /// <summary>Makes the system, after proctor.</summary>
    public BackupSystem(
        NodeContext node,
        IGroupInfo info,
        PicketSystem picket,
        PasticheSystem pastiche,
        ManifestSystem manifests,
        ProctorSystem proctor,
        ScopeTable scopes
    )
    {
        _node = node;
        _targets = new(node, info, manifests);
        _local = new(node, info, picket, _targets);
        _driver = new(node, info, pastiche, proctor, _targets);
        _metrics = new(() => _driver.FindState(new()));
        scopes.Include(BackupScopes.AddTo);

        var runs = manifests.RunsApplication;
        // Only the leader serves secrets, so the bucket's keys never leave it.
        manifests.RunsApplication = (host, app) => app == BackupKeys.App ? host == node.Facts.Id : runs(host, app);
    }

    /// <inheritdoc/>
    public IReadOnlyList<ServiceDescriptor> OperatorServices => [BackupDesk.Descriptor];

    /// <inheritdoc/>
    public async Task<IReadOnlyList<Finding>> AskOthersAsync(CancellationToken cancellationToken)
    {
        try
        {
            var call = new Grpc.Core.CallOptions(
                deadline: DateTime.UtcNow + StatusLimit,
                cancellationToken: cancellationToken
            );
            var troubles = (await JobCalls.ToLeader(_node).GetStateAsync(new() { AtOnce = true }, call)).Troubles;
            List<Finding> findings =
            [
                .. troubles
                    .Take(MaxFindings)
                    .Select(it => new Finding(it.Code, !it.IsHint, it.Text, it.Advice) { Service = it.Service }),
            ];
            if (troubles.Count > MaxFindings)
                findings.Add(new("backup-more", true, "Backups have further troubles.", "See 'crux backup status'."));
            return findings;
        }
        catch (Exception problem) when (JobCalls.IsExpected(problem))
        {
            // Other findings say that the leader or group info is away.
            return [];
        }
    }

    /// <inheritdoc/>
    public void AddServices(IServiceCollection services) =>
        services
            .AddSingleton(_ => new BackupDeskService(_node))
            .AddSingleton(_ => new BackupPeersService(_node, _targets, _driver, _local));

    /// <inheritdoc/>
    public void MapOperatorServices(IEndpointRouteBuilder routes) => routes.MapGrpcService<BackupDeskService>();

    /// <inheritdoc/>
    public void MapPeerServices(IEndpointRouteBuilder routes) => routes.MapGrpcService<BackupPeersService>();

    /// <inheritdoc/>
    public Task RunAsync(CancellationToken stopping) =>
        Task.WhenAll(_local.SettleLeftoversAsync(stopping), _driver.RunAsync(stopping));

    /// <inheritdoc/>
    public void Dispose()
    {
        _metrics.Dispose();
        _driver.Dispose();
    }
}
