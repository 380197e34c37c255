using Crux.Hordes;
using Grpc.Core;

namespace Crux.Operations.Trust;

/// <summary>Reads the changes in hordes that a node has recorded.</summary>
internal static class HordeAudit
{
    public static async Task<List<HordeActionJson>> ReadAsync(NodeConnection node, CancellationToken cancellationToken)
    {
        try
        {
            using var call = new HordeDesk.HordeDeskClient(node.Invoker).ListAudit(
                new(),
                node.WithinElection(cancellationToken)
            );
            return await call
                .ResponseStream.ReadAllAsync(cancellationToken)
                .Select(it => new HordeActionJson(Words.At(it.UnixMs), it.Horde, it.Node, it.Operator, it.What))
                .ToListAsync(cancellationToken);
        }
        catch (RpcException problem) when (problem.StatusCode == StatusCode.Unimplemented)
        {
            return [];
        }
    }
}
