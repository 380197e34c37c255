using Crux.Node.Users;
using Microsoft.Extensions.Time.Testing;

namespace Crux.Node.Tests.Users;

public sealed class UserSharesTests
{
    private const int Most = 100;
    private const uint Stranger = 61_234;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private readonly UserShares _users = new(Most);
    private readonly FakeTimeProvider _time = new();

    [Fact]
    public void A_user_whose_processes_go_wild_has_its_share_and_others_have_theirs()
    {
        for (var i = 0; i < Most; i++)
            Assert.True(_users.TryTake(Stranger));
        Assert.False(_users.TryTake(Stranger));
        Assert.True(_users.TryTake(Stranger + 1));

        _users.Return(Stranger);
        Assert.True(_users.TryTake(Stranger));
        Assert.False(_users.TryTake(Stranger));
    }

    [Fact]
    public async Task Who_waits_is_given_what_comes_back_as_soon_as_it_is_enough_for_him()
    {
        Assert.True(_users.TryTake(Stranger, Most));
        var large = _users.TryTakeAsync(Stranger, 80, Patience, _time);
        var small = _users.TryTakeAsync(Stranger, 10, Patience, _time);

        _users.Return(Stranger, 30);
        Assert.True(await small);
        Assert.False(large.IsCompleted);
        _users.Return(Stranger, 70);
        Assert.True(await large);

        Assert.False(_users.TryTake(Stranger, 11));
        Assert.True(_users.TryTake(Stranger, 10));
    }

    [Fact]
    public async Task Who_has_waited_in_vain_is_given_nothing_later()
    {
        Assert.True(_users.TryTake(Stranger, Most));
        var waiting = _users.TryTakeAsync(Stranger, 1, Patience, _time);

        _time.Advance(Patience);
        Assert.False(await waiting);
        _users.Return(Stranger, Most);

        Assert.True(_users.TryTake(Stranger, Most));
    }
}
