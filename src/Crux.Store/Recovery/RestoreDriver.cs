using Crux.Contracts.Info;
using Crux.Node.Systems;
using Crux.Store.State;
using Crux.Store.Wire;
using Google.Protobuf;

namespace Crux.Store.Recovery;

/// <summary>Receives a backup from the operator, checks it, and has the backend replace the store.</summary>
internal sealed class RestoreDriver(GroupInfoSystem system, NodeContext node)
{
    private int _running;

    /// <summary>Returns the revision that the new store starts at.</summary>
    public async Task<long> RestoreAsync(IAsyncEnumerable<RestorePart> parts, CancellationToken cancellationToken)
    {
        if (Interlocked.Exchange(ref _running, 1) == 1)
            throw Refused("another restore is running on this node");
        try
        {
            var (document, items) = await ReceiveAsync(parts, cancellationToken);
            var backend = system.Backend ?? throw Refused("the flock is not sealed. Run 'crux flock seal'");
            var order = RestoreOrders.Verify(document, node, backend.Uuid)
                ?? throw Refused("the root key has not signed it for this flock");
            var revision = Generations.FirstRevisionOf(order.Generation);
            if (order.Generation <= backend.Describe().Generation)
                throw Refused("another restore came first. See 'crux info status'");
            if (
                items.Exists(item => item.Revision < 1 || item.Revision >= revision)
                || items.DistinctBy(item => item.Key).Count() != items.Count
            )
                throw Refused("the backup repeats a key or has an invalid revision");
            await backend.RestoreAsync(order, document, items, cancellationToken);
            await ConfirmAsync(order, cancellationToken);
            return revision;
        }
        finally
        {
            Volatile.Write(ref _running, 0);
        }
    }

    private static GroupInfoException Refused(string why) => new(InfoFault.Refused, $"Nothing was restored: {why}.");

    private static async Task<(ByteString Order, List<Item> Items)> ReceiveAsync(
        IAsyncEnumerable<RestorePart> parts,
        CancellationToken cancellationToken
    )
    {
        var (items, bytes) = (new List<Item>(), 0L);
        await foreach (var part in parts.WithCancellation(cancellationToken))
        {
            bytes += part.Items.Sum(item => InfoState.SizeOf(item.Key, item.Value));
            if (
                bytes > InfoLimits.MaxStoreBytes
                || part.Items.Any(item =>
                    InfoLimits.FindKeyProblem(item.Key) is not null || item.Value.Length > InfoLimits.MaxValueBytes
                )
            )
                throw Refused(
                    $"the backup holds more than {InfoLimits.MaxStoreBytes >> 20} MiB, or a key or value over the limit"
                );
            // The keepers that were chosen then may be the ones that are lost.
            items.AddRange(part.Items.Where(item => item.Key != InfoLimits.ChosenKeepersKey));
            if (!part.Order.IsEmpty)
                return (part.Order, items);
        }
        throw Refused("the upload ended early");
    }

    private async Task ConfirmAsync(RestoreOrder order, CancellationToken cancellationToken)
    {
        var backend = await system.WhenReadyAsync(cancellationToken);
        if (backend.Describe().Store != order.Store)
            throw Refused("another restore came first. See 'crux info status'");
        if (backend is not InfoSession session)
            return;
        // So that no former keeper that can be reached acknowledges a write after the operator has the answer.
        await session.Recovery.TellAsync(session.Births.Birth!.Former, cancellationToken);
        if (!session.Births.Save())
            throw new GroupInfoException(
                InfoFault.Indeterminate,
                $"The restore is not on this node's disk: {session.Births.WriteProblem} Run it again on another node."
            );
    }
}
