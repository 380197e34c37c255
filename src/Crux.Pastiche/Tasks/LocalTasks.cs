using Crux.Contracts.Files;
using Crux.Pastiche.Cache;
using Crux.Pastiche.Transfers;

namespace Crux.Pastiche.Tasks;

/// <summary>Does this node's part of a <see cref="FileTask"/>.</summary>
internal sealed class LocalTasks(
    FileStore store,
    Verifier verifier,
    Fetcher fetcher,
    Evictor evictor,
    TimeSpan collectionGrace,
    TimeProvider time
)
{
    private const string Absent = "absent";

    public long DoneBytesOf(Checksum sum) => fetcher.ProgressOf(sum).DoneBytes;

    /// <summary>Whether this node has a copy that is too fresh to be collected.</summary>
    public bool WasUsedLately(Checksum sum) =>
        store.Find(sum) is { } file && time.GetUtcNow() - file.LastUse < collectionGrace;

    /// <summary>Returns the outcome for <see cref="NodeProgress"/>.</summary>
    /// <exception cref="IOException">It failed or was refused; the message says why.</exception>
    public async Task<string> RunAsync(FileTask task, CancellationToken cancellationToken)
    {
        var sum = Checksum.Parse(task.Checksum);
        switch (task.Action)
        {
            case FileAction.Preload:
                await fetcher.FetchAsync(sum, cancellationToken);
                return "held";
            case FileAction.Pin:
                await fetcher.KeepAsync(
                    new KeepRequest { Checksum = task.Checksum, Marks = (uint)FileMarks.Pinned },
                    cancellationToken
                );
                return "pinned";
            case FileAction.Unpin:
                await store.MarkAsync(sum, FileMarks.Pinned, isSet: false);
                return store.Find(sum) is null ? Absent : "unpinned";
            case FileAction.Verify:
                return store.Find(sum) is null ? Absent : await VerifyAsync(sum, cancellationToken);
            case FileAction.Remove or FileAction.Evict or FileAction.Collect:
                return store.Find(sum) is { } file ? await RemoveAsync(file, task, cancellationToken) : Absent;
            default:
                throw new IOException("Its fulcrum is too old for this command.");
        }
    }

    private async Task<string> VerifyAsync(Checksum sum, CancellationToken cancellationToken)
    {
        if (await verifier.VerifyAsync(sum, cancellationToken))
            return "intact";
        await fetcher.FetchAsync(sum, cancellationToken);
        return "repaired";
    }

    private async Task<string> RemoveAsync(CachedFile file, FileTask task, CancellationToken cancellationToken)
    {
        bool MayGo() =>
            task.Action != FileAction.Collect
            || (store.MarksOf(file.Sum) == FileMarks.None && !WasUsedLately(file.Sum));
        if (store.FindReasonToKeep(file.Sum) is { } reason)
            throw new IOException(reason);
        if (task.Action == FileAction.Evict)
        {
            if (
                await evictor.PlanAsync([file], long.MaxValue, surplusOnly: false, cancellationToken)
                    is not [var candidate]
                || !await evictor.TryEvictAsync(candidate, cancellationToken)
            )
                throw new IOException("Too few other copies would remain. To delete every copy, leave out --on.");
        }
        else if (
            !(
                task.DryRun
                    ? MayGo()
                    : await store.TryDeleteAsync(
                        file,
                        task.Action == FileAction.Collect ? "nothing refers to it" : "an operator removed it",
                        () => Task.FromResult(MayGo())
                    )
            )
        )
        {
            throw new IOException("It has just been used; try again.");
        }
        return "removed";
    }
}
