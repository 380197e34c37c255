using static Crux.Pastiche.Tests.FileFlock;

namespace Crux.Pastiche.Tests;

public sealed class RepairTests
{
    [Fact]
    public async Task A_new_leader_replaces_the_copy_that_the_old_one_held()
    {
        await using var flock = new FileFlock(TimeSpan.FromMilliseconds(300));
        await flock.Nodes.StartAsync(4);
        var leader = flock.Nodes.NumberOf(flock.Nodes[1].View.Current.Leader!.Value);
        var content = Content(1);
        await flock.PutAsync(leader, content);

        await flock.Nodes.CrashAsync(leader);
        // This put starts while the view still holds the dead node.
        var reply = await flock.PutAsync((leader % 4) + 1, Content(2));

        Assert.Equal(3, reply.Holders.Count);
        await UntilAsync(() => flock.HoldersOf(content).Count == 3, "three copies on the survivors");
    }
}
