using Crux.Machines.Flock.Events;
using Crux.Node.Flock;

namespace Crux.Node.Tests.Flock;

public sealed class FlockNewsTests
{
    [Fact]
    public async Task What_a_slow_listener_did_not_ask_for_does_not_push_out_what_it_did()
    {
        var (news, cancel) = (new FlockNews(), TestContext.Current.CancellationToken);
        var (picky, greedy) = (news.ListenAsync(one => one is SteppedDown, cancel), news.ListenAsync(_ => true, cancel));
        news.Tell(new SteppedDown(23123));
        for (var term = 0UL; term < FlockNews.MaxWaiting; term++)
            news.Tell(new LeaderChanged(null, null, term));
        news.End();

        Assert.IsType<SteppedDown>(Assert.Single(await picky.ToListAsync(cancel)));
        Assert.DoesNotContain(await greedy.ToListAsync(cancel), one => one is SteppedDown);
    }
}
