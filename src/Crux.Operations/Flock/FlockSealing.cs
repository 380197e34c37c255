using System.Diagnostics;
using Crux.Machines.Flock.Authority;
using Crux.Protos;

namespace Crux.Operations.Flock;

/// <summary>Gives a flock its permanent identity, and tells how it is sealed.</summary>
public static class FlockSealing
{
    private static readonly TimeSpan LookPeriod = TimeSpan.FromMilliseconds(100);

    public static async Task<Outcome<GetSealingReply>> GetAsync(
        Session session,
        NoRequest _,
        CancellationToken cancellationToken
    ) => await session.Node.Operator.GetSealingAsync(new GetSealingRequest(), session.Node.Within(cancellationToken));

    public static async Task<Outcome<GetSealingReply>> SealAsync(
        Session session,
        SealTerms terms,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;
        var patience = Stopwatch.StartNew();
        var order = await OperatorOrders.GiveAsync(
            node,
            session.KeyPath,
            OrderKind.Seal,
            terms.ToPayload(),
            cancellationToken
        );
        GetSealingReply sealing;
        try
        {
            // The last fifth of the time is for the answer.
            sealing = await WaitAsync(node, (0.8 * session.Timeout) - patience.Elapsed, cancellationToken);
        }
        catch (Exception) when (cancellationToken.IsCancellationRequested)
        {
            throw new Failure(
                ExitCode.Interrupted,
                $"Order {order.Sequence} stays valid for ten minutes and may still seal the flock. To change its terms, run the command again; follow it with 'crux flock show'."
            );
        }

        if (!sealing.Uuid.IsEmpty)
            return sealing;
        session.Warn(
            $"The order stays valid for ten minutes, unless the leader is restarted: {(sealing.WaitsFor.Length > 0 ? sealing.WaitsFor : "the leader has not written the birth record yet")}. Follow it with 'crux flock show'."
        );
        return new(sealing, ExitCode.No);
    }

    private static async Task<GetSealingReply> WaitAsync(
        NodeConnection node,
        TimeSpan atMost,
        CancellationToken cancellationToken
    )
    {
        var patience = Stopwatch.StartNew();
        while (true)
        {
            var sealing = await node.Operator.GetSealingAsync(new GetSealingRequest(), node.Within(cancellationToken));
            if (!sealing.Uuid.IsEmpty || patience.Elapsed > atMost)
                return sealing;
            await Task.Delay(LookPeriod, cancellationToken);
        }
    }
}
