using Crux.Protos;

namespace Crux.Operations.Trust;

/// <summary>Rotates the keys of a node's processes.</summary>
public static class ProcessKeys
{
    public static async Task<Outcome<KeyTurnJson>> RotateAsync(
        Session session,
        TurnKeysRequest request,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;

        var reply = await node.Keys.TurnAsync(request, node.Within(cancellationToken));
        var turned = reply.Generation;

        var answer = new KeyTurnJson(turned.Service, turned.Generation, turned.Oldest, !reply.Unknown);
        if (!reply.Unknown)
            return answer;
        await KeyNameDoubt.WarnAsync(
            session,
            node,
            request.Service,
            [(await node.Operator.GetStatusAsync(new GetStatusRequest(), node.Within(cancellationToken))).Node.NodeId],
            cancellationToken
        );
        return new(answer, ExitCode.No);
    }
}
