using Crux.Node.Tests.Systems;

namespace Crux.Store.Tests;

public sealed class FailoverTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_store_is_born_at_the_seal_and_outlives_its_leader_and_a_power_cut()
    {
        await using var flock = new SystemsFlock(
            InfoFlock.Entry(InfoFlock.Patient with { ReplaceAfter = TimeSpan.FromSeconds(3) })
        );
        await flock.StartAsync(4);
        var early = await Assert.ThrowsAsync<GroupInfoException>(() => flock.Info(1).ReadAsync("a"));
        Assert.Equal(InfoFault.NotCreated, early.Fault);
        Assert.Contains("crux flock seal", early.Message, StringComparison.Ordinal);

        await flock.SealAsync();
        Assert.Equal(new InfoOutcome(true, 1), await flock.Info(1).PutAsync("a", "one"));
        foreach (var number in Enumerable.Range(1, 4))
            Assert.Equal("one", await flock.Info(number).ReadAsync("a"));
        var keepers = (await flock.Info(1).StatusAsync()).Keepers;
        Assert.Equal(3, keepers.Count);
        var leader = InfoFlock.NumberOf(keepers.Single(it => it.Leads));
        var outsider = flock.Info(Enumerable.Range(1, 4).Except(keepers.Select(InfoFlock.NumberOf)).Single());
        var watched = outsider
            .WatchAsync("count/", 1, Cancel)
            .Take(40)
            .Select(batch => (batch.Revision, batch.Writes.Single().Key))
            .ToListAsync(Cancel);

        // Each key must not exist, so a retry that was applied twice would report a failed condition.
        var writes = Enumerable
            .Range(0, 40)
            .Select(i => outsider.CommitAsync(new([new($"count/{i}", 0)], [new($"count/{i}", [1])]), Cancel))
            .ToList();
        await Task.WhenAny(writes);
        await flock.CrashAsync(leader);
        var outcomes = await Task.WhenAll(writes);
        Assert.All(outcomes, outcome => Assert.True(outcome.Succeeded));
        Assert.Equal(outcomes.Select((outcome, i) => (outcome.Revision, $"count/{i}")).Order(), await watched);

        int[] rest = [.. Enumerable.Range(1, 4).Where(number => number != leader)];
        await outsider.WhenKeepersAreAsync(rest);

        await Task.WhenAll(rest.Select(flock.CrashAsync));
        await Task.WhenAll(Enumerable.Range(1, 4).Select(flock.StartNodeAsync));
        var listing = await flock.Info(leader).ListAsync("", Cancel);
        Assert.Equal((41, 41), (listing.Entries.Count, listing.Revision));
        Assert.Equal(new InfoOutcome(true, 42), await flock.Info(leader).PutAsync("a", "two"));
    }
}
