using System.Text;
using Crux.Client;
using Crux.Contracts.Info;
using Crux.Node.Security;
using Crux.Node.Tests.Systems;
using Crux.Store.Recovery;
using Crux.Store.Wire;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Store.Tests.Conformance;

/// <summary>What group info promises, wherever it is kept.</summary>
public abstract class ConformanceTests(KeeperSite site)
{
    private protected static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private protected SystemsFlock Flock => site.Flock;

    [Fact]
    public async Task Another_node_reads_exactly_what_was_written_in_ordinal_order()
    {
        var large = new byte[InfoLimits.MaxValueBytes];
        new Random(1).NextBytes(large);
        InfoWrite[] writes =
        [
            new("list/", []),
            new("list/B", large),
            new("list/a", [0]),
            new("list/😀", [1]),
            new("list/\uFF21", [2]),
        ];
        var outcome = await Flock
            .Info(1)
            .CommitAsync(new([], [new("list", [3]), new("list0", [4]), .. Enumerable.Reverse(writes)]), Cancel);

        var listing = await Flock.Info(2).ListAsync("list/", Cancel);
        Assert.Equal(
            writes.Select(it => (it.Key, Convert.ToBase64String(it.Value!), outcome.Revision)),
            listing.Entries.Select(it => (it.Key, Convert.ToBase64String(it.Value.Span), it.Revision))
        );
        Assert.Null(await Flock.Info(3).GetAsync("list/c", Cancel));
        Assert.Equal(
            InfoFault.Refused,
            await FaultOfAsync(Flock.Info(1).CommitAsync(new([], [new("list/c", [.. large, 0])]), Cancel))
        );
    }

    [Fact]
    public async Task A_transaction_with_a_thousand_writes_has_one_revision()
    {
        var writes = Enumerable.Range(0, 1000).Select(index => new InfoWrite($"thousand/{index}", [1])).ToList();
        Assert.False((await Flock.Info(1).CommitAsync(new([new("thousand/0", 1)], writes), Cancel)).Succeeded);
        Assert.Empty((await Flock.Info(2).ListAsync("thousand/", Cancel)).Entries);

        var outcome = await Flock.Info(1).CommitAsync(new([new("thousand/0", 0)], writes), Cancel);
        var listing = await Flock.Info(2).ListAsync("thousand/", Cancel);
        Assert.Equal(Enumerable.Repeat(outcome.Revision, 1000), listing.Entries.Select(entry => entry.Revision));
    }

    [Theory]
    [InlineData(102, 101)]
    [InlineData(115, 100)]
    [InlineData(115, 909)]
    public async Task A_transaction_may_have_many_conditions_and_many_writes(int conditions, int writes)
    {
        var prefix = $"wide{writes}/";
        InfoTransaction transaction = new(
            [.. Enumerable.Range(0, conditions).Select(index => new InfoCondition($"{prefix}{index}", 0))],
            [.. Enumerable.Range(0, writes).Select(index => new InfoWrite($"{prefix}{index}", [1]))]
        );

        Assert.True((await Flock.Info(1).CommitAsync(transaction, Cancel)).Succeeded);
        Assert.False((await Flock.Info(1).CommitAsync(transaction, Cancel)).Succeeded);
        Assert.Equal(writes, (await Flock.Info(2).ListAsync(prefix, Cancel)).Entries.Count);
    }

    [Fact]
    public async Task A_transaction_applies_all_its_writes_or_none()
    {
        var (info, first) = (Flock.Info(2), (await Flock.Info(1).PutAsync("txn/a", "one")).Revision);
        InfoWrite[] rename = [new("txn/a", null), new("txn/b", [1])];
        foreach (var unmet in new InfoCondition[] { new("txn/a", 0), new("txn/a", first + 1), new("txn/b", first) })
            Assert.False((await info.CommitAsync(new([new("txn/a", first), unmet], rename), Cancel)).Succeeded);
        Assert.Equal("txn/a", (await info.ListAsync("txn/", Cancel)).Entries.Single().Key);

        Assert.True((await info.CommitAsync(new([new("txn/a", first), new("txn/b", 0)], rename), Cancel)).Succeeded);
        Assert.Equal("txn/b", (await info.ListAsync("txn/", Cancel)).Entries.Single().Key);
    }

    [Fact]
    public async Task A_watch_gets_every_change_under_its_prefix_once_and_in_order()
    {
        var info = Flock.Info(1);
        var start = (await info.PutAsync("watch/a", "before")).Revision;
        var past = await info.PutAsync("watch/a", "past");
        var watched = Flock
            .Info(3)
            .WatchAsync("watch/", start, Cancel)
            .Take(3)
            .Select(Describe)
            .ToListAsync(Cancel)
            .AsTask();
        await info.PutAsync("watched", "outside");
        var both = await info.CommitAsync(
            new([], [new("watch/a", null), new("watcher", []), new("watch/b", [])]),
            Cancel
        );
        var last = await info.PutAsync("watch/b", "last");

        Assert.Equal(
            [$"{past.Revision} watch/a=past", $"{both.Revision} -watch/a watch/b=", $"{last.Revision} watch/b=last"],
            await watched.WaitAsync(InfoFlock.Limit, Cancel)
        );
        Assert.Equal(
            InfoFault.Compacted,
            await FaultOfAsync(info.WatchAsync("", last.Revision + 1000, Cancel).FirstAsync(Cancel).AsTask())
        );
    }

    [Fact]
    public async Task Instances_of_an_application_share_a_counter_that_no_other_application_sees()
    {
        using CruxGroupInfo shop = new("shop4", Flock[1].SocketPath),
            other = new("shop", Flock[1].SocketPath);
        await shop.PutAsync("count", "0", Cancel);
        // More watches than a node may have on the store.
        var watches = Enumerable
            .Range(0, GroupInfoSystem.MaxWatches + 1)
            .Select(_ => shop.WatchAsync("", Cancel).GetAsyncEnumerator(Cancel))
            .ToList();
        foreach (var watch in watches)
            Assert.True(await NextAsync(watch) is { IsSnapshot: true, Entries: [{ Key: "count", Text: "0" }] });
        Assert.Empty(await other.ListAsync("", Cancel));
        await other.PutAsync("4/count", "other", Cancel);
        await Task.WhenAll(
            Enumerable
                .Range(1, 3)
                .Select(async number =>
                {
                    using var instance = new CruxGroupInfo($"shop4_{number}", Flock[number].SocketPath);
                    for (var added = 0; added < 4 && await instance.GetAsync("count", Cancel) is { } count; )
                        added += await instance.CompareAndSetAsync(
                            "count",
                            count.Revision,
                            $"{int.Parse(count.Text, null) + 1}",
                            Cancel
                        )
                            ? 1
                            : 0;
                })
        );

        Assert.Equal("12", await Flock.Info(2).ReadAsync("apps/shop4/count"));
        Assert.False(await shop.DeleteAsync("count", revision: 0, Cancel));
        Assert.True(await shop.DeleteAsync("count", cancellationToken: Cancel));
        foreach (var watch in watches)
        {
            for (var count = 1; count <= 12; count++)
                Assert.Equal($"{count}", (await NextAsync(watch)).Entries.Single().Text);
            Assert.Equal(["count"], (await NextAsync(watch)).DeletedKeys);
            await watch.DisposeAsync();
        }
        Assert.Equal(
            StatusCode.InvalidArgument,
            (await Assert.ThrowsAsync<RpcException>(() => shop.PutAsync("", "x", Cancel))).StatusCode
        );
    }

    [Fact]
    public async Task A_restore_needs_the_root_key_makes_watchers_start_over_and_repeats_no_revision()
    {
        using var app = new CruxGroupInfo("mail1", Flock[3].SocketPath);
        var kept = await app.PutAsync("kept", "old", Cancel);
        await Flock
            .Info(1)
            .CommitAsync(new([], [.. Enumerable.Range(0, 120).Select(i => new InfoWrite($"many/{i}", [1]))]), Cancel);
        var listing = await Flock.Info(1).AskAsync(new Request { List = "" }, Cancel);
        var lost = await app.PutAsync("kept", "lost", Cancel);
        var watch = Flock.Info(2).WatchAsync("", lost, Cancel).FirstAsync(Cancel).AsTask();
        await using var updates = app.WatchAsync("", Cancel).GetAsyncEnumerator(Cancel);
        Assert.Equal("lost", (await NextAsync(updates)).Entries.Single().Text);
        using var stranger = OperatorKey.Create();
        Assert.Equal(InfoFault.Refused, await FaultOfAsync(RestoreAsync(stranger, listing)));

        await RestoreAsync(Flock.Key, listing);

        Assert.Equal(InfoFault.Compacted, await FaultOfAsync(watch));
        Assert.Equal(
            InfoFault.Compacted,
            await FaultOfAsync(Flock.Info(1).WatchAsync("", lost, Cancel).FirstAsync(Cancel).AsTask())
        );
        Assert.True(await NextAsync(updates) is { IsSnapshot: true, Entries: [{ Text: "old" }] });
        Assert.Equal(listing.Items, (await Flock.Info(2).AskAsync(new Request { List = "" }, Cancel)).Items);
        Assert.False(await app.CompareAndSetAsync("kept", lost, "stale", Cancel));
        Assert.True(await app.CompareAndSetAsync("kept", kept, "new", Cancel));
        Assert.True(await NextAsync(updates) is { Entries: [{ Text: "new" } entry] } && entry.Revision > lost);
    }

    private protected static string Describe(InfoBatch batch) =>
        $"{batch.Revision} {string.Join(' ', batch.Writes.Select(write => write.Value is null ? $"-{write.Key}" : $"{write.Key}={Encoding.UTF8.GetString(write.Value)}"))}";

    private protected static async Task<InfoFault> FaultOfAsync(Task call) =>
        (await Assert.ThrowsAsync<GroupInfoException>(() => call.WaitAsync(InfoFlock.Limit, Cancel))).Fault;

    private protected static async Task<T> NextAsync<T>(IAsyncEnumerator<T> watch)
    {
        Assert.True(await watch.MoveNextAsync().AsTask().WaitAsync(InfoFlock.Limit, Cancel));
        return watch.Current;
    }

    // The clock stands at 1970, so it is not what keeps revisions apart here.
    private Task<long> RestoreAsync(OperatorKey key, Reply listing)
    {
        var (backend, backup) = (
            Flock.Info(1).Backend!,
            new Backup { FlockId = SystemsFlock.FlockId, Revision = listing.Revision }
        );
        var order = RestoreOrders.Sign(
            key,
            ByteString.CopyFrom(Convert.FromHexString($"{backend.Uuid}")),
            backup,
            backend.Describe(),
            DateTimeOffset.UnixEpoch
        );
        return Flock
            .Info(1)
            .Restorer.RestoreAsync(
                new[]
                {
                    new RestorePart { Order = order, Items = { listing.Items } },
                }.ToAsyncEnumerable(),
                Cancel
            );
    }
}
