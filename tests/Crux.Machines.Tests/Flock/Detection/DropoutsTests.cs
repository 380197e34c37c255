using Crux.Machines.Flock;
using Crux.Machines.Flock.Detection;

namespace Crux.Machines.Tests.Flock.Detection;

/// <summary>One observer, and the beats of the three members that it watches.</summary>
public sealed class DropoutsTests
{
    [Theory]
    [InlineData(0.01)]
    [InlineData(0.1)]
    [InlineData(0.3)]
    [InlineData(0.9)]
    public void Loss_that_strikes_all_alike_points_at_nobody_for_a_day(double loss) => Assert.Empty(Suspects([loss, loss, loss], seconds: 86_400));

    [Fact]
    public void One_that_loses_far_more_than_the_others_is_pointed_at_again_and_again_but_not_with_every_beat()
    {
        var suspects = Suspects([0.01, 0.8, 0.01], seconds: 1_000);
        Assert.All(suspects, suspect => Assert.Equal(1, suspect));
        Assert.InRange(suspects.Count, 20, 100);
    }

    [Fact]
    public void One_outage_is_not_enough_however_long() => Assert.False(default(Dropouts).After(lost: 1_000, usual: 0.01).AreMany);

    private static List<int> Suspects(double[] losses, int seconds)
    {
        var (meter, random, suspects) = (new LossMeter(new FlockOptions()), new SeededRandom(1), new List<int>());
        var (lost, dropouts) = (new int[losses.Length], new Dropouts[losses.Length]);
        for (var beat = 0; beat < seconds * losses.Length; beat++)
        {
            var member = beat % losses.Length;
            if (random.NextDouble() < losses[member])
            {
                lost[member]++;
                continue;
            }
            meter.Heard((uint)lost[member] + 1);
            (dropouts[member], lost[member]) = (dropouts[member].After(lost[member], meter.Usual), 0);
            if (dropouts[member].AreMany)
                suspects.Add(member);
        }
        return suspects;
    }
}
