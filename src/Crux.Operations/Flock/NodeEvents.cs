using Crux.Machines.Registry;
using Crux.Protos;
using Grpc.Core;

namespace Crux.Operations.Flock;

/// <summary>What happens on one node, as it happens.</summary>
public static class NodeEvents
{
    public static async Task<int> WatchAsync(
        Session session,
        NoRequest _,
        Action<Event> tell,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;

        // The stream has no deadline, because silence means that nothing happens. This call has one, and so finds a hung node.
        var status = await node.Operator.GetStatusAsync(new GetStatusRequest(), node.Within(cancellationToken));
        using var call = node.Operator.WatchEvents(new WatchEventsRequest(), cancellationToken: cancellationToken);
        await call.ResponseHeadersAsync;
        if (!session.Caller.IsProgram)
            session.Caller.Log(OneLine.Of($"Watching {status.Node.Name} ({status.FlockId}); Ctrl-C ends."));

        await foreach (var happened in call.ResponseStream.ReadAllAsync(cancellationToken))
            tell(happened);
        throw new Failure(ExitCode.Unreachable, "The node has stopped. See 'systemctl status fulcrum'.");
    }
}
