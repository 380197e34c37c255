using System.Runtime.CompilerServices;
using Crux.Picket;

namespace Crux.Placement.Logs;

/// <summary>All output of this node's instances: what is archived, and then what only the launcher has yet.</summary>
/// <remarks>Thread-safe.</remarks>
public sealed class LogArchive(string folder, IPicket picket)
{
    /// <summary>The launcher has at least 4 MiB, so so many last lines need no look into the archive.</summary>
    private const int RecentLines = 1_000;

    private readonly Lazy<Task<ArchiveStore>> _store = new(() => Task.Run(() => Load(folder)));

    /// <summary>The instances of which something is archived within the query's times, the oldest first.</summary>
    public async Task<List<LogOwner>> ListAsync(LogQuery query, CancellationToken cancellationToken) =>
        [
            .. (await OpenAsync(cancellationToken))
                .Files.Where(it => query.Overlaps(it.FirstUnixMs, it.LastUnixMs))
                .OrderBy(it => it.FirstUnixMs)
                .Select(it => it.Owner)
                .DistinctBy(it => it.Id),
        ];

    /// <summary>An instance's lines that the query wants, in chunks that fit into a message.</summary>
    /// <param name="isKnown">Whether the launcher still knows the instance.</param>
    public IAsyncEnumerable<OutputChunk> ReadAsync(
        string id,
        bool isKnown,
        LogQuery query,
        CancellationToken cancellationToken
    )
    {
        if (isKnown && query is { Pattern: "", UntilUnixMs: 0, TailLines: <= RecentLines })
            return Shown(
                picket.ReadLogAsync(
                    id,
                    query.TailLines,
                    query.Follows,
                    cancellationToken,
                    query.SinceUnixMs,
                    query.From
                )
            );
        // The mask comes before the search, which would otherwise reveal a secret letter by letter.
        var all = Shown(ReadUnfilteredAsync(id, isKnown, query, cancellationToken));
        return LogSearch.FilterAsync(all, query, cancellationToken);

        IAsyncEnumerable<OutputChunk> Shown(IAsyncEnumerable<OutputChunk> chunks) =>
            query.ShowsSecrets ? chunks : chunks.Select(chunk => chunk.Mask());
    }

    /// <summary>The same before any filter or mask. A chunk may take 2 MiB, and its bytes are valid only until the next one is read.</summary>
    public async IAsyncEnumerable<OutputChunk> ReadUnfilteredAsync(
        string id,
        bool isKnown,
        LogQuery query,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var store = await OpenAsync(cancellationToken);
        var from = query.From;
        if (!(from >= store.Find(id)?.Next))
        {
            var reader = new ArchiveReader(store, id, query);
            foreach (var chunk in reader.Read())
            {
                cancellationToken.ThrowIfCancellationRequested();
                yield return chunk;
            }
            from = reader.Next ?? from;
        }
        if (!isKnown)
        {
            yield return new(default, [], IsCaughtUp: true);
            yield break;
        }
        await foreach (
            var chunk in picket.ReadLogAsync(
                id,
                int.MaxValue,
                query.Follows,
                cancellationToken,
                query.SinceUnixMs,
                from
            )
        )
            yield return chunk;
    }

    internal Task<ArchiveStore> OpenAsync(CancellationToken cancellationToken) =>
        _store.Value.WaitAsync(cancellationToken);

    private static ArchiveStore Load(string folder)
    {
        var store = new ArchiveStore(folder);
        try
        {
            store.Load();
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            // A bad disk costs old logs, and must not stop the node. The next write reports it.
        }
        return store;
    }
}
