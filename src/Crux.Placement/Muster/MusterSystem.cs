using Crux.Node.Systems;
using Crux.Pastiche.Hosting;
using Crux.Pastiche.S3;
using Crux.Store;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using ServiceDescriptor = Google.Protobuf.Reflection.ServiceDescriptor;

namespace Crux.Placement.Muster;

/// <summary>Muster on one node. It has no state of its own: the records are in group info, and the archives in pastiche.</summary>
public sealed class MusterSystem : INodeSystem, IArtifactPublisher
{
    private readonly MusterStore _store;
    private readonly RecordRemoval _removal;
    private readonly UploadPublisher _uploads;

    /// <summary>Makes the system, after group info and pastiche.</summary>
    public MusterSystem(NodeContext context, IGroupInfo info, PasticheSystem pastiche)
    {
        _store = new MusterStore(info, pastiche, context);
        _removal = new RecordRemoval(_store, info, context);
        _uploads = new UploadPublisher(_store, _removal, pastiche, context);
        pastiche.Retention.KeepInFlock(_store.ListReferencesAsync);
    }

    /// <inheritdoc/>
    public IReadOnlyList<ServiceDescriptor> OperatorServices => [MusterDesk.Descriptor];

    /// <summary>Names instances that <c>crux muster rm</c> refuses and the retention rule skips. Call it in a system's constructor.</summary>
    /// <param name="uses">Runs on any node. If it throws an <see cref="Grpc.Core.RpcException"/>, nothing is removed.</param>
    public void KeepInstances(Func<CancellationToken, Task<IEnumerable<InstanceUse>>> uses) => _removal.Uses.Add(uses);

    /// <inheritdoc/>
    public Task<Publication> PrepareAsync(UploadedArtifact artifact, CancellationToken cancellationToken) =>
        _uploads.PrepareAsync(artifact, cancellationToken);

    /// <inheritdoc/>
    public void AddServices(IServiceCollection services) =>
        services.AddSingleton(new MusterDeskService(_store, _removal));

    /// <inheritdoc/>
    public void MapOperatorServices(IEndpointRouteBuilder routes) => routes.MapGrpcService<MusterDeskService>();

    /// <inheritdoc/>
    public Task RunAsync(CancellationToken stopping) => Task.Delay(Timeout.InfiniteTimeSpan, stopping);
}
