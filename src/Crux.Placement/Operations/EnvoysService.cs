using Crux.Intent;
using Crux.Node.Systems;
using Crux.Placement.Dean;
using Crux.Plumbing;
using Crux.Protos.Apps;
using Crux.Services;
using Crux.Services.Hordes;
using Grpc.Core;

namespace Crux.Placement.Operations;

/// <summary>Checks the name of a local envoy, and relays its stream to proctor.</summary>
internal sealed class EnvoysService(NodeContext node, ILocalNames names) : Envoys.EnvoysBase
{
    public override async Task Attend(
        IAsyncStreamReader<EnvoyAnswer> requestStream,
        IServerStreamWriter<EnvoyEvent> responseStream,
        ServerCallContext context
    )
    {
        if (!await requestStream.MoveNext(context.CancellationToken))
            return;
        var name = CallerHorde.Qualify(context, requestStream.Current.Name);
        if (
            (
                ProcessCaller.IsInstanceOrOwner(context) && NameRules.Holds(name)
                    ? names.FindServingProblem(context, name)
                    : "An envoy must be run by a list."
            ) is
            { } problem
        )
            throw new RpcException(new Status(StatusCode.PermissionDenied, problem));
        var leader = ProctorLink.LeaderOf(node.View.Current)
            ?? throw CallFault.Refused("The flock has no elected leader.");
        try
        {
            using var call = new EnvoyPeers.EnvoyPeersClient(node.Peers.Connect(leader)).Attend(
                cancellationToken: context.CancellationToken
            );
            await call.RequestStream.WriteAsync(
                new EnvoyAnswer { Name = ServiceNames.ApiOf(name) },
                context.CancellationToken
            );
            await Loops.UntilFirstEndsAsync(
                context.CancellationToken,
                token => CopyAsync(call.ResponseStream, responseStream, token),
                token => CopyAsync(requestStream, call.RequestStream, token),
                token => node.View.WhenAsync(view => view.Leader != leader.Id, token)
            );
        }
        catch (Exception ended) when (CallFault.IsOfNetwork(ended))
        {
            throw CallFault.Refused(
                ended is RpcException { StatusCode: StatusCode.FailedPrecondition } refused
                    ? refused.Status.Detail
                    : "The scheduler can't be reached."
            );
        }
    }

    private static async Task CopyAsync<T>(
        IAsyncStreamReader<T> from,
        IAsyncStreamWriter<T> to,
        CancellationToken cancellationToken
    )
    {
        while (await from.MoveNext(cancellationToken))
            await to.WriteAsync(from.Current, cancellationToken);
    }
}
