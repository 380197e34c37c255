using Crux.Node.Bootstrap;
using Crux.Services.Operator;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using ServiceDescriptor = Google.Protobuf.Reflection.ServiceDescriptor;

namespace Crux.Node.Systems;

/// <summary>A subsystem that runs inside a node on top of the flock and the registry, such as group info or pastiche.</summary>
/// <remarks>Its gRPC services may be called before <see cref="RunAsync"/> starts. A system that is <see cref="IDisposable"/> is disposed after it has stopped.</remarks>
public interface INodeSystem
{
    /// <summary>
    /// The services that <see cref="MapOperatorServices"/> maps. A method marked <c>NO_SIDE_EFFECTS</c> needs the role view, any other the role operate.
    /// The node refuses calls to a service that is not listed here.
    /// </summary>
    IReadOnlyList<ServiceDescriptor> OperatorServices => [];

    /// <summary>The services of <see cref="MapOperatorServices"/> that are for local processes. They need no role, so they must check the caller's name.</summary>
    IReadOnlyList<ServiceDescriptor> ProcessServices => [];

    /// <summary>What <c>crux status</c> should warn about now. Each sentence names the next command to run.</summary>
    IEnumerable<string> Warnings => [];

    /// <summary>What it knows to be wrong between this node and another, for <c>crux doctor NODE</c>.</summary>
    IEnumerable<Finding> ExaminePeer(NodeId peer) => [];

    /// <summary>The problems that only other nodes can tell of, within 2.5 seconds. Both <c>crux status</c> and <c>crux doctor</c> show them.</summary>
    Task<IReadOnlyList<Finding>> AskOthersAsync(CancellationToken cancellationToken) =>
        Task.FromResult<IReadOnlyList<Finding>>([]);

    /// <summary>Its findings for <c>crux doctor</c>, within three seconds.</summary>
    Task<IReadOnlyList<Finding>> ExamineAsync(CancellationToken cancellationToken) =>
        Task.FromResult<IReadOnlyList<Finding>>([]);

    /// <summary>Registers what its gRPC services need. Called once for each of the node's two servers.</summary>
    void AddServices(IServiceCollection services) { }

    /// <summary>Maps the services that <c>crux</c> calls, over the Unix socket or with <c>--host</c>.</summary>
    void MapOperatorServices(IEndpointRouteBuilder routes) { }

    /// <summary>Maps the services that other nodes call.</summary>
    void MapPeerServices(IEndpointRouteBuilder routes) { }

    /// <summary>Runs until <paramref name="stopping"/> is cancelled. Any other exception stops the daemon.</summary>
    Task RunAsync(CancellationToken stopping);

    /// <summary>Its line in <c>crux boot</c>, now and after each change. Report idle, not waiting, while the flock is unsealed: scripts wait for the boot before they seal.</summary>
    IAsyncEnumerable<Standing> FollowBootAsync(CancellationToken cancellationToken) =>
        new[] { Standing.Done }.ToAsyncEnumerable();
}
