using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Crux.Protos.Apps;
using Crux.Store.Wire;

namespace Crux.Store.Apps;

/// <summary>Serves all watches of this node's applications from one watch on the store, which starts with the first of them.</summary>
internal sealed class AppFeed(GroupInfoSystem system, MonotonicClock clock)
{
    /// <summary>Followed by an application's name and a slash.</summary>
    public const string Prefix = "apps/";

    /// <summary>A watcher that is this many revisions behind gets a new snapshot.</summary>
    private const int MaxQueued = 256;

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(500);

    private readonly TaskCompletionSource _needed = new(TaskCreationOptions.RunContinuationsAsynchronously),
        _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentDictionary<Channel<Batch>, string> _watchers = new();

    /// <summary>A reply's keys, relative to <paramref name="root"/>.</summary>
    public static Pairs SnapshotOf(Reply reply, string root) =>
        new()
        {
            Snapshot = true,
            Revision = reply.Revision,
            Entries =
            {
                reply.Items.Select(item => new Pair
                {
                    Key = item.Key[root.Length..],
                    Value = item.Value,
                    Revision = item.Revision,
                }),
            },
        };

    public async Task RunAsync(CancellationToken stopping)
    {
        await _needed.Task.WaitAsync(stopping);
        for (; ; await Task.Delay(RetryPause, clock.Time, stopping))
        {
            try
            {
                var revision = (await system.AskAsync(new Request { Get = Prefix }, stopping)).Revision;
                // Whoever took a snapshot before this revision may have missed changes.
                foreach (var watcher in _watchers.Keys)
                    watcher.Writer.TryComplete();
                _started.TrySetResult();
                await foreach (var batch in system.FollowAsync(Prefix, revision, GroupInfoSystem.MaxWatches, stopping))
                    Dispatch(batch);
            }
            catch (GroupInfoException)
            {
                // The watchers wait for as long as the store is away.
            }
        }
    }

    public async IAsyncEnumerable<Pairs> WatchAsync(
        string root,
        string prefix,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        _needed.TrySetResult();
        await _started.Task.WaitAsync(cancellationToken);
        while (true)
        {
            var queue = Channel.CreateBounded<Batch>(MaxQueued);
            _watchers[queue] = root + prefix;
            try
            {
                var listing = await system.AskAsync(new Request { List = root + prefix }, cancellationToken);
                var listedAt = listing.Revision;
                yield return SnapshotOf(listing, root);
                await foreach (
                    var batch in queue.Reader.ReadAllAsync(cancellationToken).Where(batch => batch.Revision > listedAt)
                )
                    yield return ChangesOf(batch, root);
            }
            finally
            {
                _watchers.TryRemove(queue, out _);
            }
        }
    }

    private void Dispatch(Batch batch)
    {
        foreach (var (queue, prefix) in _watchers)
        {
            var own = new Batch
            {
                Revision = batch.Revision,
                Writes = { batch.Writes.Where(write => write.Key.StartsWith(prefix, StringComparison.Ordinal)) },
            };
            if (own.Writes.Count > 0 && !queue.Writer.TryWrite(own))
                queue.Writer.TryComplete();
        }
    }

    private static Pairs ChangesOf(Batch batch, string root)
    {
        var changes = new Pairs { Revision = batch.Revision };
        foreach (var write in batch.Writes)
        {
            var key = write.Key[root.Length..];
            if (write.HasValue)
                changes.Entries.Add(
                    new Pair
                    {
                        Key = key,
                        Value = write.Value,
                        Revision = batch.Revision,
                    }
                );
            else
                changes.Deleted.Add(key);
        }
        return changes;
    }
}
