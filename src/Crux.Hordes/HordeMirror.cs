using Crux.Contracts.Info;
using Crux.Intent.Hordes;
using Crux.Node.Systems;
using Crux.Plumbing;
using Crux.Services;
using Crux.Store;
using Google.Protobuf;

namespace Crux.Hordes;

/// <summary>This node's copy of the hordes. It follows group info from its first use on, and is kept on disk for a restart without the keepers.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class HordeMirror
{
    private static readonly TimeSpan WaitLimit = TimeSpan.FromSeconds(3),
        SyncLimit = TimeSpan.FromSeconds(20);

    private readonly NodeContext _node;
    private readonly IGroupInfo _info;
    private readonly string _path;
    private readonly Lock _gate = new();
    private readonly TaskCompletionSource _needed = new(TaskCreationOptions.RunContinuationsAsynchronously),
        _loaded = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Latest<HordeAuthority> _current;
    private long _revision = -1;

    public HordeMirror(NodeContext node, IGroupInfo info)
    {
        (_node, _info, _path) = (node, info, Path.Join(node.FlockDirectory, "hordes-v1"));
        _current = new(new(HordeBook.Empty, node.Facts.FlockId, node.Operators.RoleOf));
        node.Operators.Changed += () => Show(book: null);
        if (!File.Exists(_path))
            return;
        Start();
        UseFile(() => Show(HordeBook.Of(HordeListing.Parser.ParseFrom(File.ReadAllBytes(_path)).Entries)));
    }

    public HordeAuthority Current => _current.Current;

    public HordeBook Book => Current.Book;

    public Task Loaded => _loaded.Task;

    public void Start() => _needed.TrySetResult();

    public IAsyncEnumerable<HordeAuthority> WatchAsync(CancellationToken cancellationToken) =>
        _current.WatchAsync(cancellationToken);

    /// <summary>Returns when there is a copy, or after a few seconds.</summary>
    public async Task LoadAsync(CancellationToken cancellationToken)
    {
        Start();
        await Loaded
            .WaitAsync(WaitLimit, _node.Clock.Time, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Returns a copy that has every change made so far.</summary>
    /// <exception cref="GroupInfoException">Group info does not answer.</exception>
    public async Task<HordeAuthority> SyncAsync(CancellationToken cancellationToken, bool isBrief = false)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(isBrief ? WaitLimit : SyncLimit);
        try
        {
            Start();
            while (true)
            {
                var seen = Volatile.Read(ref _revision);
                var newest = (await _info.GetAsync(HordeKeys.Lock, limit.Token))?.Revision ?? 0;

                // A restore brings back earlier revisions, so a copy with a later one may be the outdated one.
                if (seen >= 0 && Current is var copy && copy.Book.RevisionOf(HordeKeys.Lock) == newest)
                    return copy;
                await WatchAsync(limit.Token).AnyAsync(_ => Volatile.Read(ref _revision) != seen, limit.Token);
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new GroupInfoException(
                InfoFault.Unavailable,
                "The hordes can't be read, because the store does not answer. See 'crux info status'."
            );
        }
    }

    public async Task RunAsync(CancellationToken stopping)
    {
        await _needed.Task.WaitAsync(stopping);
        await _info.WhenCreatedAsync(stopping);
        await Loops.UntilFirstEndsAsync(stopping, FollowAsync, StoreAsync);
    }

    private Task FollowAsync(CancellationToken stopping) =>
        InfoMirror.Of(_info, HordeKeys.Prefix, _node.Clock.Time, Replace, Change).RunAsync(revision: null, stopping);

    private void Replace(InfoListing listing) =>
        Take(
            listing.Entries.Aggregate(HordeBook.Empty, (book, entry) =>
                book.With(entry.Key, entry.Value.ToArray(), entry.Revision)
            ),
            listing.Revision
        );

    private void Change(InfoBatch batch) =>
        Take(
            batch.Writes.Aggregate(Book, (book, write) => book.With(write.Key, write.Value, batch.Revision)),
            batch.Revision
        );

    private async Task StoreAsync(CancellationToken stopping)
    {
        var stored = Book;
        await foreach (var book in WatchAsync(stopping).Select(it => it.Book).Where(book => book != stored))
        {
            stored = book;
            UseFile(
                book.IsEmpty
                    ? () => File.Delete(_path)
                    : () => DurableFile.Replace(_path, new HordeListing { Entries = { book.Entries } }.ToByteArray())
            );
        }
    }

    private void Take(HordeBook book, long revision)
    {
        Show(book);
        Volatile.Write(ref _revision, revision);
        // This shows the book again, and so wakes those who wait for the revision.
        _node.Operators.ReviewGuests();
    }

    private void Show(HordeBook? book)
    {
        lock (_gate)
        {
            var (hadPeers, next) = (
                Book.Peers.Count > 0,
                new HordeAuthority(book ?? Book, _node.Facts.FlockId, _node.Operators.RoleOf)
            );
            if (hadPeers || next.Book.Peers.Count > 0)
                _node.Rules.ShowPeers(next.ListAccess());
            _current.Publish(next);
            if (book is not null)
                _loaded.TrySetResult();
        }
    }

    private void UseFile(Action use)
    {
        try
        {
            use();
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            new HordeReporter(_node.Loggers).FileProblem(_path, problem.Message);
        }
    }
}
