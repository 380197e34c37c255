using Crux.Operations.Services;
using Crux.Protos;

namespace Crux.Operations.Flock;

/// <summary>Changes the attributes that a node states of itself.</summary>
public static class OwnAttributes
{
    public static async Task<Outcome<AttributesJson>> ChangeAsync(
        Session session,
        SetAttributesRequest request,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;

        // The guard may wait longer than --timeout for proctor, so a node that does not answer is found first.
        await node.Operator.GetBootAsync(new(), node.Within(cancellationToken));
        var guard = new StopGuard(session);
        await guard.CheckAsync(
            new()
            {
                OwnNode = true,
                SetAttributes = { request.Set },
                UnsetAttributes = { request.Unset },
            },
            cancellationToken
        );
        var reply = await node.Operator.SetAttributesAsync(request, node.WithinElection(cancellationToken));
        await guard.ConfirmAsync(cancellationToken);
        return new AttributesJson(new SortedDictionary<string, string>(reply.Attributes, StringComparer.Ordinal));
    }
}
