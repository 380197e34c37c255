using Crux.Machines.Flock.Keys;

namespace Crux.Machines.Tests.Flock.Keys;

public sealed class DerivationRationsTests
{
    private const int Stranger = 200;

    private readonly DerivationRations _rations = new((at, _) => TestFlock.HostOf(at) != Stranger, secret: 1);
    private Instant _now = new(TimeSpan.TicksPerHour);

    [Fact]
    public void Who_forges_one_members_address_gets_that_ones_reserve_and_no_others()
    {
        Assert.Equal(DerivationRations.UnknownBurst + SourceLots.Burst, TakeAll(Stranger, isForged: true));
        Assert.Equal(SourceLots.Burst, TakeAll(1, isForged: true));
        Assert.Equal(SourceLots.Burst, TakeAll(2, isForged: false));

        _now += TimeSpan.FromSeconds(0.5);
        Assert.Equal((DerivationRations.UnknownPerSecond + SourceLots.PerSecond) / 2, TakeAll(1, isForged: true));
    }

    [Fact]
    public void A_rush_of_members_gets_no_reserve_before_a_flood_or_after_it()
    {
        Assert.Equal(DerivationRations.UnknownBurst, TakeAll(1, isForged: false));
        _now += DerivationRations.Aftermath;
        TakeAll(Stranger, isForged: true);
        _now += DerivationRations.Aftermath;
        Assert.Equal(DerivationRations.UnknownBurst, TakeAll(1, isForged: false));
    }

    private int TakeAll(int host, bool isForged)
    {
        var taken = 0;
        for (; taken < 2 * DerivationRations.UnknownBurst && _rations.TryTake(_now, TestFlock.AddressOf(host), salt: 7, isKnown: false); taken++)
        {
            if (isForged)
                _rations.NoteWaste(_now);
        }
        return taken;
    }
}
