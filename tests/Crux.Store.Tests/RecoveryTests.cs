using Crux.Node.Bootstrap;
using Crux.Node.Systems;
using Crux.Node.Tests.Systems;
using Crux.System.Tests.Lab;

namespace Crux.Store.Tests;

public sealed class RecoveryTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_flock_sealed_without_group_info_gets_a_store_and_repairs_a_wiped_and_a_damaged_keeper()
    {
        List<SystemEntry> systems = [];
        await using var flock = new SystemsFlock(systems);
        await flock.StartAsync(3);
        await flock.SealAsync();
        // Otherwise node 3 may be the only voter, and the other two can't elect a leader.
        await Eventually.HoldsAsync(
            InfoFlock.Limit,
            () => flock.Nodes.All(node => node.View.Current.Voters.Length == 3) ? null : "not three voters",
            Cancel
        );
        // A view may show voters that are not on disk yet. Nodes that lead without node 3 have stored them.
        await flock.CrashAsync(3);
        await flock.WhenWholeAsync();
        await Task.WhenAll(flock.CrashAsync(1), flock.CrashAsync(2));
        systems.Add(InfoFlock.Entry(InfoFlock.Patient with { ReplaceAfter = TimeSpan.FromHours(1) }));
        await flock.StartAsync(2);
        await flock.Info(1).PutAsync("a", "one");

        // Node 3 comes back in the old version first, and can't be a keeper until it is upgraded.
        var upgraded = systems.Single();
        systems.Clear();
        await flock.StartNodeAsync(3);
        await flock.WhenWholeAsync();
        await flock.Info(2).PutAsync("a", "two");
        Assert.Single((await flock.Info(1).StatusAsync()).Keepers);
        await flock.CrashAsync(3);
        systems.Add(upgraded);
        await flock.StartNodeAsync(3);

        // More than one gRPC message holds, and enough to make the keepers take a snapshot.
        var value = new byte[InfoLimits.MaxValueBytes];
        new Random(1).NextBytes(value);
        for (var i = 0; i < 20; i++)
            await flock.Info(1).CommitAsync(new([], [new($"big/{i}", value)]), Cancel);
        await flock.Info(1).WhenKeepersAreAsync(1, 2, 3);
        var before = await flock.Info(1).StatusAsync();

        await flock.CrashAsync(2);
        await flock.Info(1).WhenWarnedAsync("missing 1 of its 3 store nodes: n2");
        Directory.Delete(flock.FolderOf(2, "info"), recursive: true);
        Directory.Delete(flock.FolderOf(2, "info-birth"), recursive: true);
        await flock.StartNodeAsync(2);
        await WhenReplacedAsync(2);

        await flock.CrashAsync(3);
        var log = Directory.GetFiles(flock.FolderOf(3, "info"), "*.log").Single();
        await File.WriteAllBytesAsync(log, (await File.ReadAllBytesAsync(log, Cancel))[..100_000], Cancel);
        await flock.StartNodeAsync(3);
        await WhenReplacedAsync(3);

        // The two new replicas alone must have everything.
        await flock.CrashAsync(1);
        foreach (var number in new[] { 2, 3 })
            Assert.Equal(
                20,
                (await flock.Info(number).ListAsync("big/", Cancel)).Entries.Count(entry =>
                    entry.Value.Span.SequenceEqual(value)
                )
            );
        Assert.Equal(before.Store, (await flock.Info(2).StatusAsync()).Store);
        var gap = await Assert.ThrowsAsync<GroupInfoException>(() =>
            flock.Info(2).WatchAsync("", 0, Cancel).FirstAsync(Cancel).AsTask()
        );
        Assert.Equal(InfoFault.Compacted, gap.Fault);
        await flock.CrashAsync(2);
        await flock.Info(3).WhenWarnedAsync("no majority");

        async Task WhenReplacedAsync(int number)
        {
            var old = before.Keepers.Single(it => InfoFlock.NumberOf(it) == number).Keeper.Replica;
            await Eventually.HoldsAsync(
                InfoFlock.Limit,
                async () =>
                    (await flock.Info(1).StatusAsync()).Keepers.Any(it => it.Keeper.Replica == old)
                        ? "the old replica is a store node"
                        : null,
                Cancel
            );
            await flock.Info(1).WhenKeepersAreAsync(1, 2, 3);
        }
    }

    [Fact]
    public async Task One_keeper_grows_to_three_and_a_keeper_whose_disk_fails_keeps_running()
    {
        await using var flock = new SystemsFlock(InfoFlock.Entry(InfoFlock.Patient));
        await flock.StartAsync(1);
        await using var boot = flock.Info(1).FollowBootAsync(Cancel).GetAsyncEnumerator(Cancel);
        Assert.True(await boot.MoveNextAsync() && boot.Current == Standing.Idle);
        await flock.SealAsync();
        await flock.Info(1).PutAsync("a", "one");
        Assert.True(await boot.MoveNextAsync() && boot.Current == Standing.Done);

        await Task.WhenAll(flock.StartNodeAsync(2), flock.StartNodeAsync(3));
        await flock.Info(1).WhenKeepersAreAsync(1, 2, 3);

        // A folder in the log's place makes every read and write of it fail.
        var log = Directory.GetFiles(flock.FolderOf(1, "info"), "*.log").Single();
        File.Move(log, $"{log}.away");
        Directory.CreateDirectory(log);
        Assert.Equal(new InfoOutcome(true, 2), await flock.Info(1).PutAsync("a", "two"));
        await flock.Info(1).WhenWarnedAsync("can't use");
        Directory.Delete(log);
        File.Move($"{log}.away", log, overwrite: true);
        await flock.Info(2).PutAsync("b", "three");
        await flock.Info(2).WhenKeepersAreAsync(1, 2, 3);
        Assert.Equal("two", await flock.Info(1).ReadAsync("a"));
    }
}
