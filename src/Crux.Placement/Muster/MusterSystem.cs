using Crux.Node.Systems;
using Crux.Pastiche;
using Crux.Store;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using ServiceDescriptor = Google.Protobuf.Reflection.ServiceDescriptor;

namespace Crux.Placement.Muster;

/// <summary>Muster on one node. It has no state of its own: the records are in group info, and the archives in pastiche.</summary>
public sealed class MusterSystem(NodeContext context) : INodeSystem
{
    private readonly List<Func<CancellationToken, Task<IEnumerable<InstanceUse>>>> _uses = [];
    private readonly MusterStore _store = new(context.Get<IGroupInfo>(), context.Get<PasticheSystem>(), context);

    /// <inheritdoc/>
    public IReadOnlyList<ServiceDescriptor> OperatorServices => [MusterDesk.Descriptor];

    /// <summary>Names instances that <c>crux muster rm</c> refuses and the retention rule skips. Call it in a system's constructor.</summary>
    /// <param name="uses">Runs on any node. If it throws an <see cref="Grpc.Core.RpcException"/>, nothing is removed.</param>
    public void KeepInstances(Func<CancellationToken, Task<IEnumerable<InstanceUse>>> uses) => _uses.Add(uses);

    /// <inheritdoc/>
    public void AddServices(IServiceCollection services) => services.AddSingleton(new MusterDeskService(_store));

    /// <inheritdoc/>
    public void MapOperatorServices(IEndpointRouteBuilder routes) => routes.MapGrpcService<MusterDeskService>();

    /// <inheritdoc/>
    public Task RunAsync(CancellationToken stopping) => Task.Delay(Timeout.InfiniteTimeSpan, stopping);
}
