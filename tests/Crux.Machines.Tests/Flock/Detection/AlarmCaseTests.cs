using Crux.Machines.Flock.Detection;
using Crux.Machines.Flock.Membership;

namespace Crux.Machines.Tests.Flock.Detection;

/// <summary>What a review leaves behind is what counting all alarms again would say, for as long as nothing is stale.</summary>
public sealed class AlarmCaseTests
{
    private static readonly NetAddress Subject = TestFlock.AddressOf(1);
    private static readonly NetAddress Self = TestFlock.AddressOf(2);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void What_was_counted_holds_until_something_was_said_or_is_too_old(ulong seed)
    {
        var random = new SeededRandom(seed);
        var one = new AlarmCase(Subject);
        var now = new Instant(TimeSpan.TicksPerHour);
        var record = new MemberRecord(Subject, 1, RecordStatus.Alive, 7);
        var held = 0;
        for (var step = 0; step < 2_000; step++)
        {
            now += TimeSpan.FromMilliseconds(random.Next(1_500));
            var observer = TestFlock.AddressOf(2 + random.Next(8));
            switch (random.Next(6))
            {
                case 0:
                    one.Withdraw(observer);
                    break;
                case 1 when random.Next(20) == 0:
                    record = record with { Incarnation = record.Incarnation + 1 };
                    one.Review(record, now, Self, watchesAll: false);
                    break;
                case 2:
                    one.Renew(Alarm.On(record, observer, default), record, now);
                    break;
                case 3 when random.Next(10) == 0:
                    one.Sooner = (record.Incarnation, now);
                    break;
                default:
                    one.Put(Alarm.On(record, observer, default), now, now + TimeSpan.FromMilliseconds(random.Next(900)));
                    break;
            }
            if (one.IsStale || now >= one.ExpiresAt)
                one.Review(record, now, Self, watchesAll: false);
            else
                held++;
            Assert.Equal((one.CountOn(record, now), one.CutAt(record, now)), (one.Said, one.MayGoAt));
        }
        Assert.True(held > 100);
    }
}
