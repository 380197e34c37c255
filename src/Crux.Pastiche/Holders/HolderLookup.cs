using Crux.Contracts.Files;

namespace Crux.Pastiche.Holders;

/// <summary>Finds the holders of files: from the leader's table, and by asking members directly.</summary>
/// <remarks>Thread-safe.</remarks>
/// <param name="describeOwn">What this node holds of some files, or of all if none is named.</param>
internal sealed class HolderLookup(
    HolderTable table,
    Func<IReadOnlyCollection<Checksum>, Inventory> describeOwn,
    FileNetwork network
)
{
    /// <summary>Members asked directly in one look-up. A larger flock is sampled at random.</summary>
    private const int MaxAsked = 16;

    /// <summary>A node that takes longer is treated as if it had not answered. It is less than the default timeout of the CLI.</summary>
    public static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(3);

    /// <summary>Enough to read the largest file from a slow disk.</summary>
    private static readonly TimeSpan VerifyLimit = TimeSpan.FromMinutes(5);

    /// <summary>Whether a node says that it has a copy and is not evicting it.</summary>
    /// <param name="verify">The node reads its copy first.</param>
    public async Task<bool> ConfirmAsync(
        Holder holder,
        Checksum sum,
        bool verify,
        FileMarks marks,
        CancellationToken cancellationToken
    )
    {
        var request = new ConfirmRequest
        {
            Checksum = sum.ToString(),
            Verify = verify,
            Marks = (uint)marks,
        };
        return await network.TryCallAsync(
            holder,
            verify ? VerifyLimit : AnswerLimit,
            (peer, options) => peer.ConfirmAsync(request, options),
            cancellationToken
        )
            is { Held: true };
    }

    /// <summary>What this node's own table says. Only the leader's is filled.</summary>
    public FileListing ReadTable(IReadOnlyCollection<Checksum> only)
    {
        var view = network.View.Current;
        return table.List(only, node => FileNetwork.IsLive(view, node));
    }

    /// <summary>What the leader's table says; null if there is no leader or it does not answer.</summary>
    public async Task<FileListing?> AskLeaderAsync(
        IReadOnlyCollection<Checksum> only,
        CancellationToken cancellationToken
    )
    {
        var view = network.View.Current;
        if (view.Leader == view.Self)
            return ReadTable(only);
        return view.Leader is { } id && view.Find(id) is { } leader
            ? await network.TryCallAsync(
                FileNetwork.HolderOf(leader),
                AnswerLimit,
                (peer, options) => peer.LocateAsync(RequestFor(only), options),
                cancellationToken
            )
            : null;
    }

    /// <summary>The leader's answer, corrected by what members say themselves. The table lags by a moment, and by seconds after an election.</summary>
    /// <param name="limit">How long to wait for a member; by default <see cref="AnswerLimit"/>.</param>
    public async Task<FileListing> ListAsync(
        IReadOnlyCollection<Checksum> only,
        CancellationToken cancellationToken,
        TimeSpan? limit = null
    )
    {
        var view = network.View.Current;
        var peers = FileNetwork
            .LiveMembers(view)
            .Where(member => member.Id != view.Self)
            .Shuffle()
            .Take(MaxAsked)
            .ToList();
        var fromLeader = AskLeaderAsync(only, cancellationToken);
        var answers = await Task.WhenAll(
            peers.Select(peer =>
                network.TryCallAsync(
                    FileNetwork.HolderOf(peer),
                    limit ?? AnswerLimit,
                    (client, options) => client.HoldingsAsync(RequestFor(only), options),
                    cancellationToken
                )
            )
        );
        var inventories = new Dictionary<NodeId, Inventory> { [view.Self] = describeOwn(only) };
        foreach (var (peer, answer) in peers.Zip(answers))
        {
            if (answer is not null)
                inventories[peer.Id] = answer;
        }
        var listing = ListingMerge.Of(await fromLeader ?? new FileListing(), inventories);
        listing.Partial = await fromLeader is null && inventories.Count < view.Size;
        return listing;
    }

    /// <summary>Those of the files that some live member holds; null if a member does not answer, or there are too many members or files.</summary>
    public async Task<HashSet<Checksum>?> AskAllAsync(
        IReadOnlyCollection<Checksum> files,
        TimeSpan limit,
        CancellationToken cancellationToken
    )
    {
        var view = network.View.Current;
        if (view.IsPartial || view.Size > MaxAsked + 1 || files.Count > PasticheLimits.MaxListedFiles)
            return null;
        var request = RequestFor(files);
        var answers = await Task.WhenAll(
            FileNetwork
                .LiveMembers(view)
                .Select(async member =>
                    member.Id == view.Self
                        ? describeOwn(files)
                        : await network.TryCallAsync(
                            FileNetwork.HolderOf(member),
                            limit,
                            (peer, options) => peer.HoldingsAsync(request, options),
                            cancellationToken
                        )
                )
        );
        return Array.Exists(answers, answer => answer is null)
            ? null
            :
            [
                .. files.IntersectBy(answers.SelectMany(answer => answer!.Files).Select(file => file.Checksum), sum =>
                    sum.ToString()
                ),
            ];
    }

    private static ListFilesRequest RequestFor(IReadOnlyCollection<Checksum> only) =>
        new() { Checksums = { only.Select(sum => sum.ToString()) } };
}
