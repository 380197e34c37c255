using static Crux.Pastiche.Tests.FileFlock;

namespace Crux.Pastiche.Tests;

public sealed class RepairTests
{
    [Fact]
    public async Task Fetches_and_puts_survive_the_leaders_death_and_its_copy_is_replaced()
    {
        await using var flock = new FileFlock(TimeSpan.FromMilliseconds(300));
        await flock.Nodes.StartAsync(4);
        var leader = flock.Nodes.NumberOf(flock.Nodes[1].View.Current.Leader!.Value);
        var content = Content(1);
        await flock.PutAsync(leader, content);
        await flock.PutAsync(leader, Content(2));
        var without = Enumerable.Range(1, 4).Except(flock.HoldersOf(Content(2))).FirstOrDefault((leader % 4) + 1);

        await flock.Nodes.CrashAsync(leader);
        // Both start while the view still shows the dead node as the leader.
        var fetch = flock.On(without).FetchAsync(SumOf(Content(2)), TestContext.Current.CancellationToken);
        var reply = await flock.PutAsync(without, Content(3));

        Assert.Equal(Content(2), File.ReadAllBytes(await fetch));
        Assert.Equal(3, reply.Holders.Count);
        await UntilAsync(() => flock.HoldersOf(content).Count == 3, "three copies on the survivors");
    }
}
