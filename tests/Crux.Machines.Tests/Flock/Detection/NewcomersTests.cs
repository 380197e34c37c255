using Crux.Machines.Flock.Detection;

namespace Crux.Machines.Tests.Flock.Detection;

/// <summary>Beside a plain list of who came when.</summary>
public sealed class NewcomersTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void It_holds_the_last_that_came_and_nobody_who_came_before(ulong seed)
    {
        var random = new SeededRandom(seed);
        var newcomers = new Newcomers();
        var model = new List<(ulong Salt, Instant At)>();
        var (now, salt) = (new Instant(TimeSpan.TicksPerHour), 0ul);
        for (var step = 0; step < 2_000; step++)
        {
            now += TimeSpan.FromMilliseconds(random.Next(3));
            // Now one, now hundreds at a time, so that the table is full again and again.
            for (var more = random.Next(20) == 0 ? random.Next(700) : random.Next(3); more > 0; more--)
            {
                newcomers.Add([++salt], now);
                model.Add((salt, now));
            }
            if (random.Next(4) == 0)
            {
                var before = now - TimeSpan.FromMilliseconds(random.Next(60));
                newcomers.Forget(before);
                model.RemoveAll(newcomer => newcomer.At <= before);
            }
            if (model.Count > Newcomers.Max)
                model.RemoveRange(0, model.Count - Newcomers.Max);
            Assert.Equal(model.Count > 0, newcomers.Any);
            for (var one = salt > 800 ? salt - 800 : 1; one <= salt; one++)
                Assert.Equal(model.Exists(newcomer => newcomer.Salt == one), newcomers.Holds(one));
        }
    }
}
