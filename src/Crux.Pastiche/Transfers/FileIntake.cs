using Crux.Pastiche.Cache;
using Crux.Pastiche.Holders;
using Crux.Store;

namespace Crux.Pastiche.Transfers;

/// <summary>The two steps by which a file enters the flock: into this node's cache, and from there to further nodes.</summary>
internal sealed class FileIntake(
    FileStore store, CacheSpace space, Fetcher fetcher, HolderLookup lookup, FileNetwork network, InventoryDriver inventory, IGroupInfo? info)
{
    public IncomingFile NewFile() => new(store, space);

    /// <summary>Has a file deleted later unless something refers to it. Without group info the file stays.</summary>
    public async Task TryReleaseAsync(Checksum sum)
    {
        var releasing = info?.CommitAsync(new([], [ReleasedFiles.Release(sum, network.Time.GetUtcNow())]), CancellationToken.None) ?? Task.CompletedTask;
        await releasing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Waits until enough nodes have a file that this node holds, and returns how many have it.</summary>
    /// <param name="started">Gets the replication, whose holders show the progress.</param>
    /// <exception cref="IOException">Too few nodes could store it.</exception>
    public async Task<int> ReplicateAsync(Checksum sum, FileMarks marks, Action<Replication>? started, CancellationToken cancellationToken)
    {
        inventory.Hurry();
        await store.MarkAsync(sum, marks);
        var replication = new Replication(sum, store.Find(sum)?.SizeBytes ?? 0, [network.Self], fetcher, network) { Marks = marks };
        started?.Invoke(replication);
        var known = await lookup.AskLeaderAsync([sum], cancellationToken);
        // The leader's table lags, and a node that has just lost its copy must not be preferred to one in a better rack.
        if (known?.Files.SelectMany(file => file.Holders).Any(holder => holder.NodeId != network.Self.NodeId) == true)
            known = await lookup.ListAsync([sum], cancellationToken);
        await replication.RunAsync([.. known?.Files.SelectMany(file => file.Holders) ?? []], cancellationToken);
        return replication.Holders.Count;
    }
}
