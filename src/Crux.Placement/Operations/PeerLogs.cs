using System.Runtime.CompilerServices;
using Crux.Plumbing;
using Crux.Scheduling;
using Grpc.Core;

namespace Crux.Placement.Operations;

/// <summary>Reads the logs of other nodes.</summary>
internal sealed class PeerLogs(IGroupView view, PeerKeys keys, LogConnections connections)
{
    /// <summary>The logs of the node that <paramref name="instance"/> is on.</summary>
    /// <exception cref="IOException">They are missing, or a part of them is; the message says why.</exception>
    public async IAsyncEnumerable<LogPart> ReadAsync(
        InstanceState instance,
        LogRequest request,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var away = new IOException(
            $"{instance.Node} can't be reached, so its logs are missing. See 'crux doctor {instance.Node}'."
        );
        var member = await keys.FindAsync(instance, cancellationToken) ?? throw away;
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var client = new DeanPeers.DeanPeersClient(connections.Take(member));
        var watching = EndWhenGoneAsync(member, end);
        try
        {
            using var call = client.ReadLogs(request, cancellationToken: end.Token);
            while (await MoveNextAsync(call.ResponseStream))
                yield return call.ResponseStream.Current;
        }
        finally
        {
            connections.Release(member);
            await end.CancelAsync();
            await watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        async Task<bool> MoveNextAsync(IAsyncStreamReader<LogPart> parts)
        {
            try
            {
                return await parts.MoveNext(end.Token);
            }
            catch (Exception problem)
                when (CallFault.IsOfNetwork(problem) && !cancellationToken.IsCancellationRequested)
            {
                throw away;
            }
        }
    }

    // Otherwise a call to a node that went silent would last until TCP gives up.
    private async Task EndWhenGoneAsync(Member member, CancellationTokenSource call)
    {
        if (
            await view.WatchAsync(call.Token)
                .AnyAsync(next => next.Find(member.Id)?.Incarnation != member.Incarnation, call.Token)
        )
            await call.CancelAsync();
    }
}
