using Crux.Contracts.Files;

namespace Crux.Pastiche.Swarm;

/// <summary>Finds neighbours for a download: from the leader at the start, and by every other means while it stalls.</summary>
internal sealed class NeighbourSearch(Checksum sum, Download download, SwarmContext node)
{
    /// <summary>A download that receives nothing for this long looks for more holders.</summary>
    private static readonly TimeSpan SearchAfter = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(200);

    /// <summary>How long a node may take to hash the directories that it offers.</summary>
    private static readonly TimeSpan ImportLimit = TimeSpan.FromMinutes(30);

    private readonly TimeProvider _time = node.Network.Time;
    private readonly HashSet<string> _askedToImport = [node.Network.SelfId.ToString()];
    private long _importedAt;

    // False while there is no leader, or it has not heard of the file yet.
    private bool _isIntroduced;

    /// <summary>Returns when the download has no prospect left.</summary>
    public async Task RunAsync(CancellationToken ending)
    {
        var neighbours = download.Neighbours;
        var joinedAt = _importedAt = await JoinAsync(ending);
        while (true)
        {
            var changed = neighbours.Changed.Next;
            if (!download.IsBusy && (neighbours.Count == 0 || download.Idle > SearchAfter))
            {
                var hasHolder = await FindHoldersAsync(ending);
                // Without any complete copy, the neighbours' pieces may still add up to one.
                var isHopeless = !hasHolder && (neighbours.Count == 0 || download.File is null);
                if (
                    !download.IsBusy
                    && (
                        isHopeless
                        || (
                            download.Idle > PasticheLimits.StallLimit
                            && _time.GetElapsedTime(_importedAt) > PasticheLimits.StallLimit
                        )
                    )
                )
                    return;
                await Task.Delay(RetryPause, _time, ending);
                joinedAt = await JoinAsync(ending);
            }
            else if (_time.GetElapsedTime(joinedAt) > (_isIntroduced ? Tracker.RejoinPeriod : SearchAfter))
            {
                joinedAt = await JoinAsync(ending);
            }
            await changed.WaitAsync(SearchAfter, _time, ending).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            ending.ThrowIfCancellationRequested();
        }
    }

    private async Task<long> JoinAsync(CancellationToken ending)
    {
        _isIntroduced = download.Neighbours.Meet(await node.Tracker.JoinAsync(sum, ending));
        return _time.GetTimestamp();
    }

    private bool Meet(FileListing? listing) =>
        download.Neighbours.Meet(listing?.Files.SelectMany(file => file.Holders).Shuffle() ?? [], areHolders: true);

    private async Task<bool> FindHoldersAsync(CancellationToken ending)
    {
        if (Meet(await node.Lookup.AskLeaderAsync([sum], ending)))
            return true;
        var listing = await node.Lookup.ListAsync([sum], ending);
        // An overloaded holder may have missed the short limit.
        return Meet(listing)
            || await ImportAsync(listing.Offering, ending)
            || Meet(await node.Lookup.ListAsync([sum], ending, PasticheLimits.StallLimit));
    }

    private async Task<bool> ImportAsync(IEnumerable<Holder> offering, CancellationToken ending)
    {
        var request = new FileRequest { Checksum = sum.ToString() };
        foreach (var holder in offering.Where(holder => _askedToImport.Add(holder.NodeId)))
        {
            var presence = await node.Network.TryCallAsync(
                holder,
                ImportLimit,
                (peer, options) => peer.ImportAsync(request, options),
                ending,
                refusal => download.Neighbours.AddFailure(holder, refusal)
            );
            if (presence is not { Held: true })
                continue;
            _importedAt = _time.GetTimestamp();
            download.Neighbours.Clear(holder);
            return download.Neighbours.Meet([holder], areHolders: true);
        }
        return false;
    }
}
