using Crux.Machines.Flock.Membership;

namespace Crux.Machines.Tests.Flock.Membership;

public sealed class EpitaphTests
{
    private static readonly MemberRecord Alive = new(TestFlock.AddressOf(70), 3, RecordStatus.Alive, 70);
    private static readonly MemberRecord Evicted = Alive with { Status = RecordStatus.Evicted };

    private readonly ViewTable _view = new(16);

    [Fact]
    public void A_life_that_ended_gets_its_tombstone_back_and_is_no_new_loss()
    {
        Forget(Evicted);
        Assert.True(_view.TryRebury(Alive with { Incarnation = 1 }));
        Assert.True(_view.TryGet(Alive.Address, out var held));
        Assert.Equal(Evicted, held);
        Assert.Empty(_view.EvictedSince(Instant.Zero));
    }

    [Fact]
    public void A_later_life_and_the_next_boot_are_not_concerned()
    {
        Forget(Evicted);
        var next = Alive with { Incarnation = 1, Salt = 71 };
        Assert.False(_view.TryRebury(Alive with { Incarnation = 4 }));
        Assert.False(_view.TryRebury(next));
        _view.Put(next, Instant.Zero);
        Assert.False(_view.TryRebury(Alive));
    }

    [Fact]
    public void Who_came_back_and_is_evicted_again_is_a_new_loss()
    {
        Forget(Evicted);
        _view.Put(Alive, Instant.Zero);
        _view.Put(Evicted, Instant.Zero);
        Assert.Equal([Alive.Address], _view.EvictedSince(Instant.Zero));
    }

    [Fact]
    public void An_earlier_end_that_is_told_later_changes_nothing()
    {
        Forget(Evicted);
        Forget(Evicted with { Incarnation = 1 });
        Assert.True(_view.TryRebury(Alive));
    }

    [Fact]
    public void An_incarnation_that_a_liar_drove_up_ends_with_its_tombstone()
    {
        Forget(Evicted with { Incarnation = Census.MaxUnknown });
        Assert.False(_view.TryRebury(Alive));
    }

    [Fact]
    public void Only_the_latest_are_kept()
    {
        for (var salt = 0ul; salt <= 2 * Epitaphs.Kept; salt++)
            Forget(Evicted with { Salt = salt });
        Assert.False(_view.TryRebury(Alive with { Salt = Epitaphs.Kept - 1 }));
        Assert.True(_view.TryRebury(Alive with { Salt = Epitaphs.Kept }));
    }

    private void Forget(MemberRecord tombstone)
    {
        _view.Put(tombstone, Instant.Zero);
        _view.Expire(Instant.Zero, TimeSpan.Zero);
        Assert.False(_view.TryGet(tombstone.Address, out _));
    }
}
