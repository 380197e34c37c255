namespace Crux.Pastiche.Holders;

/// <summary>Finds the holders of files: from the leader's table, and by asking members directly.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class HolderLookup(HolderTable table, InventoryDriver inventory, FileNetwork network)
{
    /// <summary>Members asked directly in one look-up. A larger flock is sampled at random.</summary>
    private const int MaxAsked = 16;

    /// <summary>A node that takes longer is treated as if it had not answered. It is less than the default timeout of the CLI.</summary>
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(3);

    /// <summary>What this node's own table says. Only the leader's is filled.</summary>
    public FileListing ReadTable(IReadOnlyCollection<Checksum> only)
    {
        var view = network.View.Current;
        return table.List(only, node => FileNetwork.IsLive(view, node));
    }

    /// <summary>What the leader's table says; null if there is no leader or it does not answer.</summary>
    public async Task<FileListing?> AskLeaderAsync(IReadOnlyCollection<Checksum> only, CancellationToken cancellationToken)
    {
        var view = network.View.Current;
        if (view.Leader == view.Self)
            return ReadTable(only);
        return view.Leader is { } id && view.Find(id) is { } leader
            ? await TryAsync(() => network.Connect(leader).LocateAsync(RequestFor(only), deadline: network.DeadlineIn(AnswerLimit), cancellationToken: cancellationToken), cancellationToken)
            : null;
    }

    /// <summary>The leader's answer, corrected by what members say themselves. The table lags by a moment, and by seconds after an election.</summary>
    /// <param name="limit">How long to wait for a member; by default <see cref="AnswerLimit"/>.</param>
    public async Task<FileListing> ListAsync(IReadOnlyCollection<Checksum> only, CancellationToken cancellationToken, TimeSpan? limit = null)
    {
        var view = network.View.Current;
        var peers = FileNetwork.LiveMembers(view).Where(member => member.Id != view.Self).Shuffle().Take(MaxAsked).ToList();
        var fromLeader = AskLeaderAsync(only, cancellationToken);
        var answers = await Task.WhenAll(peers.Select(peer =>
            TryAsync(() => network.Connect(peer).HoldingsAsync(RequestFor(only), deadline: network.DeadlineIn(limit ?? AnswerLimit), cancellationToken: cancellationToken), cancellationToken)));
        var inventories = new Dictionary<NodeId, Inventory> { [view.Self] = inventory.Describe(only) };
        foreach (var (peer, answer) in peers.Zip(answers))
        {
            if (answer is not null)
                inventories[peer.Id] = answer;
        }
        var listing = ListingMerge.Of(await fromLeader ?? new FileListing(), inventories);
        listing.Partial = await fromLeader is null && inventories.Count < view.Size;
        return listing;
    }

    private static ListFilesRequest RequestFor(IReadOnlyCollection<Checksum> only) => new() { Checksums = { only.Select(sum => sum.ToString()) } };

    private static async Task<T?> TryAsync<T>(Func<Grpc.Core.AsyncUnaryCall<T>> start, CancellationToken cancellationToken) where T : class
    {
        try
        {
            using var call = start();
            return await call;
        }
        catch (Exception problem) when (PasticheFault.IsCallFailure(problem))
        {
            cancellationToken.ThrowIfCancellationRequested();
            return null;
        }
    }
}
