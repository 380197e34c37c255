using Crux.Contracts.Instances;
using Crux.Launcher.Protocol;
using Crux.Linux;
using Crux.Picket.Hosting;

namespace Crux.Picket.Volumes;

/// <summary>The node's way to its copies of replicated folders, which only the launcher may change.</summary>
/// <remarks>Thread-safe.</remarks>
public sealed class ReplicaAccess(PicketSystem picket)
{
    private static readonly long StartedBootMs = Libc.BootMs;

    /// <summary>The launcher's clock.</summary>
    public static long BootMs => Libc.BootMs;

    /// <summary>As the launcher has last reported them.</summary>
    public IReadOnlyList<ReplicaView> Copies => picket.Last.Replicas;

    /// <inheritdoc cref="Copies"/>
    public IReadOnlyList<OrphanedCopy> Orphans => picket.Last.OrphanedCopies;

    /// <summary>Gives a value now, and whenever those may have changed.</summary>
    public IAsyncEnumerable<object> WatchAsync(CancellationToken cancellationToken) =>
        picket.Link.WatchAsync(cancellationToken);

    /// <summary>Returns the copy as it is after the command; null if the node has none.</summary>
    /// <exception cref="InstanceRefusedException">The launcher refuses, or can't be reached.</exception>
    public async Task<ReplicaView?> CallAsync(ReplicaCall call, CancellationToken cancellationToken)
    {
        picket.Link.Demand();
        var request = new Request { Replica = new(call) { CallerBootMs = StartedBootMs } };
        return (await picket.Link.AskAsync(request, cancellationToken)).Replica;
    }

    /// <exception cref="InstanceRefusedException">The launcher refuses, or can't be reached.</exception>
    public async Task<ReplicaLinkEnd> LinkAsync(ReplicaLinkCall call, CancellationToken cancellationToken)
    {
        picket.Link.Demand();
        return (await picket.Link.AskAsync(new Request { ReplicaLink = call }, cancellationToken)).ReplicaLink;
    }
}
