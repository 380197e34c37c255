using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Crux.Node.Systems;
using Crux.Services;
using Crux.Store.Wire;
using Grpc.Core;

namespace Crux.Store.Etcd;

/// <summary>One watch on a store in etcd. It reconnects where it left off, and ends when the store is replaced.</summary>
internal sealed class EtcdWatcher(EtcdRoute etcd, EtcdLayout layout, string prefix, long after, NodeContext node)
{
    /// <summary>With this many batches unread, etcd's stream waits.</summary>
    private const int MaxQueued = 16;

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(500);

    private readonly Channel<Batch> _batches = Channel.CreateBounded<Batch>(MaxQueued);
    private long _after = after;

    public async IAsyncEnumerable<Batch> ReadAsync(
        CancellationToken ended,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(ended);
        var following = FollowAsync(end.Token);
        try
        {
            await foreach (var batch in _batches.Reader.ReadAllAsync(cancellationToken))
                yield return batch;
            if (!ended.IsCancellationRequested)
                await following;
        }
        finally
        {
            await end.CancelAsync();
        }
    }

    private async Task FollowAsync(CancellationToken cancellationToken)
    {
        try
        {
            while (!await TryListenAsync(cancellationToken))
                await Task.Delay(
                    RetryPause + Stagger.BackoffOf(node.View.Current, failures: 0),
                    node.Clock.Time,
                    cancellationToken
                );
        }
        finally
        {
            _batches.Writer.Complete();
        }
    }

    private async Task<bool> TryListenAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await etcd.UseAsync(channel => ListenAsync(channel, cancellationToken), cancellationToken);
        }
        catch (RpcException problem) when (problem is not GroupInfoException)
        {
            return EtcdConnection.IsRefusal(problem)
                ? throw new GroupInfoException(InfoFault.Refused, etcd.Connection.Describe(problem))
                : false;
        }
    }

    /// <summary>Follows one stream, and returns whether the store was replaced.</summary>
    private async Task<bool> ListenAsync(CallInvoker channel, CancellationToken cancellationToken)
    {
        if (await ReadRevisionAsync(cancellationToken) is not { } now)
            return true;
        if (_after < layout.FirstRevision || _after > now)
            throw GroupInfoException.Compacted(_after, now);
        var (range, head) = (layout.RangeOf(prefix), EtcdLayout.HeadOf(layout.Root));
        using var call = new Watch.WatchClient(channel).Watch(
            EtcdConnection.NeedsLeader,
            cancellationToken: cancellationToken
        );
        // One revision early: some versions of etcd silently drop a delete at exactly the revision of a compaction.
        await call.RequestStream.WriteAsync(
            new()
            {
                Create = new()
                {
                    Key = range.Key,
                    RangeEnd = range.RangeEnd,
                    StartRevision = layout.ToEtcd(_after),
                },
            },
            cancellationToken
        );
        await call.RequestStream.WriteAsync(
            new()
            {
                Create = new() { Key = head, StartRevision = layout.ToEtcd(now) + 1 },
            },
            cancellationToken
        );
        await foreach (var reply in call.ResponseStream.ReadAllAsync(cancellationToken))
        {
            if (reply.Canceled)
                throw reply.CompactRevision > 0
                    ? GroupInfoException.Compacted(_after, now)
                    : new GroupInfoException(InfoFault.Refused, $"etcd ended a watch: {reply.CancelReason}");
            // A restore deletes the old store's keys, which must not look like the operator's deletes.
            if (
                reply.Events.Any(it => it.Pair.Key == head)
                || (reply.Events.Any(it => it.Deleted) && await ReadRevisionAsync(cancellationToken) is null)
            )
                return true;
            foreach (
                var events in reply
                    .Events.GroupBy(it => layout.FromEtcd(it.Pair.ModRevision))
                    .Where(events => events.Key > _after)
            )
            {
                var writes =
                    from it in events
                    let item = layout.Read(it.Pair)
                    select it.Deleted ? new Write { Key = item.Key } : new Write { Key = item.Key, Value = item.Value };
                await _batches.Writer.WriteAsync(
                    new Batch { Revision = events.Key, Writes = { writes } },
                    cancellationToken
                );
                _after = events.Key;
            }
        }
        return false;
    }

    /// <summary>Null if the store was replaced.</summary>
    private async Task<long?> ReadRevisionAsync(CancellationToken cancellationToken) =>
        // A transaction without a read would be answered from a member's own, possibly stale, state.
        await etcd.TxnAsync(
            new() { Compare = { layout.IsCurrent }, Success = { EtcdLayout.Get(EtcdLayout.HeadOf(layout.Root)) } },
            cancellationToken
        )
            is { Succeeded: true } answer
            ? layout.FromEtcd(answer.Header.Revision)
            : null;
}
