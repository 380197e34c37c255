using Crux.Hordes;
using Crux.Store.Wire;
using Grpc.Core;

namespace Crux.Operations.Backups;

/// <summary>What a flock still knows of its group info, before a restore replaces it.</summary>
/// <param name="IsWhole">False if only the node's copy of the hordes is left, or nothing.</param>
internal sealed record PresentInfo(IReadOnlyCollection<Item> Items, long Revision, bool IsWhole)
{
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(5),
        TransferLimit = TimeSpan.FromMinutes(10);

    /// <summary>Asks the store, or else the keepers that are left, or else the node itself.</summary>
    public static async Task<PresentInfo> ReadAsync(NodeConnection node, CancellationToken cancellationToken)
    {
        var info = new Store.Wire.Info.InfoClient(node.Invoker);
        return await TryAsync(ListAsync)
            ?? await TryAsync(() => CollectAsync(info.Salvage(new(), Within(TransferLimit))))
            ?? await TryAsync(ReadHordesAsync)
            ?? new([], 0, IsWhole: false);

        CallOptions Within(TimeSpan limit) =>
            new(deadline: DateTime.UtcNow + limit, cancellationToken: cancellationToken);

        async Task<PresentInfo> ListAsync()
        {
            // A store without a majority keeps a call waiting until its deadline.
            await info.GetAsync(new() { Key = Crux.Backups.BackupKeys.Restored }, Within(AnswerLimit));
            return await CollectAsync(info.List(new(), Within(TransferLimit)));
        }

        async Task<PresentInfo> CollectAsync(AsyncServerStreamingCall<Reply> call)
        {
            var listing = new Reply();
            using (call)
            {
                await foreach (var part in call.ResponseStream.ReadAllAsync(cancellationToken))
                    listing.MergeFrom(part);
            }
            return new(listing.Items, listing.Revision, IsWhole: true);
        }

        async Task<PresentInfo> ReadHordesAsync()
        {
            var desk = new HordeDesk.HordeDeskClient(node.Invoker);
            var listing = await desk.ReadAsync(new() { Full = true }, node.WithinElection(cancellationToken));
            var items = listing
                .Entries.Select(entry => new Item
                {
                    Key = entry.Key,
                    Value = entry.Value,
                    Revision = entry.Revision,
                })
                .ToList();
            return new(items, items.Select(item => item.Revision).DefaultIfEmpty().Max(), IsWhole: false);
        }

        async Task<PresentInfo?> TryAsync(Func<Task<PresentInfo>> read)
        {
            try
            {
                return await read();
            }
            catch (RpcException) when (!cancellationToken.IsCancellationRequested)
            {
                return null;
            }
        }
    }
}
