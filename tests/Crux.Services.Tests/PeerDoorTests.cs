namespace Crux.Services.Tests;

public sealed class PeerDoorTests
{
    /// <summary>The flock refuses more than 64 questions, and a member whose key nobody sought is refused after a whole handshake.</summary>
    [Fact]
    public async Task Of_many_who_come_at_once_few_are_sought_at_a_time_and_a_failed_search_makes_room()
    {
        var cancel = TestContext.Current.CancellationToken;
        var (view, answer, sought) = (new StaticView(new NodeId(0, 1)), new TaskCompletionSource<int>(), 0);
        view.Change(it => it with { Size = 5_000 });
        var door = new PeerDoor(view, _ =>
        {
            Interlocked.Increment(ref sought);
            return answer.Task;
        });

        var entering = Task.WhenAll(Enumerable.Range(1, 100).Select(EnterAsync));
        Assert.Equal(PeerDoor.MaxSeeking, sought);
        answer.SetException(new InvalidOperationException("This node is too busy."));
        await entering;

        var before = sought;
        await EnterAsync(101);
        Assert.Equal(before + 1, sought);

        Task EnterAsync(int host) => door.EnterAsync(NetAddress.V4(0x0A000000 + (uint)host, 1).ToEndPoint(), cancel).AsTask();
    }
}
