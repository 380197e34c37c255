using Crux.Contracts.Files;
using Crux.Pastiche.Cache;
using Crux.Pastiche.Holders;
using Crux.Store;

namespace Crux.Pastiche.Transfers;

/// <summary>The two steps by which a file enters the flock: into this node's cache, and from there to further nodes.</summary>
internal sealed class FileIntake(
    FileStore store,
    CacheSpace space,
    Fetcher fetcher,
    HolderLookup lookup,
    FileNetwork network,
    InventoryDriver inventory,
    CopyPromise promise,
    IGroupInfo? info
)
{
    public IncomingFile NewFile() => new(store, space) { MakesTable = network.View.Current.Size > 1 };

    /// <summary>Starts a put into this node's cache.</summary>
    /// <param name="sizeBytes">Null if it is unknown.</param>
    /// <exception cref="DiskException">There is no room.</exception>
    public async Task<LocalSink> OpenHereAsync(long? sizeBytes, CancellationToken cancellationToken)
    {
        var file = NewFile();
        try
        {
            await file.OpenAsync(sizeBytes, cancellationToken);
            return new LocalSink(file, this);
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    /// <summary>Starts a put. If its size is known and this node has no room, it goes to another node.</summary>
    /// <exception cref="DiskException">No node takes it.</exception>
    public async Task<IFileSink> OpenAsync(long? sizeBytes, CancellationToken cancellationToken)
    {
        try
        {
            return await OpenHereAsync(sizeBytes, cancellationToken);
        }
        catch (DiskException) when (sizeBytes is { } knownBytes)
        {
            if (await RelaySink.TryOpenAsync(knownBytes, network, cancellationToken) is { } relay)
                return relay;
            throw;
        }
    }

    /// <summary>Has a file deleted later unless something refers to it. Without group info the file stays.</summary>
    public async Task TryReleaseAsync(Checksum sum)
    {
        var releasing = info?.CommitAsync(
            new([], [ReleasedFiles.Release(sum, network.Time.GetUtcNow())]),
            CancellationToken.None
        )
            ?? Task.CompletedTask;
        await releasing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Waits until enough nodes have a file that this node holds, and returns their names, and a warning if they are too few.</summary>
    /// <param name="started">Gets the replication, whose holders show the progress.</param>
    /// <exception cref="IOException">Too few nodes could store it.</exception>
    public async Task<PutReply> ReplicateAsync(
        Checksum sum,
        FileMarks marks,
        Action<Replication>? started,
        CancellationToken cancellationToken
    )
    {
        inventory.Hurry();
        await store.MarkAsync(sum, marks);
        var replication = new Replication(sum, store.Find(sum)?.SizeBytes ?? 0, [network.Self], fetcher, network)
        {
            Marks = marks,
        };
        started?.Invoke(replication);
        var known = await lookup.AskLeaderAsync([sum], cancellationToken);
        // The leader's table lags, and a node that has just lost its copy must not be preferred to one in a better rack.
        if (known?.Files.SelectMany(file => file.Holders).Any(holder => holder.NodeId != network.Self.NodeId) == true)
            known = await lookup.ListAsync([sum], cancellationToken);
        await replication.RunAsync([.. known?.Files.SelectMany(file => file.Holders) ?? []], cancellationToken);
        return new PutReply
        {
            SizeBytes = store.Find(sum)?.SizeBytes ?? 0,
            Holders = { replication.Holders.Select(holder => holder.Name) },
            Warning = promise.Judge(replication) ?? "",
        };
    }
}
