using Crux.Machines.Flock.Detection;
using Crux.Machines.Flock.Membership;

namespace Crux.Machines.Tests.Flock.Detection;

public sealed class ProbeGapsTests
{
    private readonly ProbeGaps _gaps = new();
    private Instant _now = new(TimeSpan.TicksPerHour);

    [Theory]
    [InlineData(true, new[] { 0, 5 })]
    [InlineData(false, new[] { 0, 1, 3, 4, 6, 7 })]
    [InlineData(false, new[] { 2, 0, 3, 1, 4, 7, 5, 8, 6, 9 })]
    public void Two_probes_of_ten_leave_many_gaps_but_neither_six_do_nor_all_out_of_order(bool areMany, int[] arriving)
    {
        var asker = NewAsker();
        for (var first = ushort.MaxValue - 200; first < ushort.MaxValue + 200; first += 10)
        {
            foreach (var place in arriving)
                Hear(asker, first + place);
        }
        Assert.Equal(areMany, _gaps.ManyAt is not null);
    }

    [Fact]
    public void Hundreds_that_asked_in_vain_across_a_split_leave_none()
    {
        for (var asker = 0; asker < 200; asker++)
            Hear(NewAsker(), 17);
        Assert.Null(_gaps.ManyAt);
    }

    private Slot NewAsker() => new(default, _now);

    private void Hear(Slot from, int number) => _gaps.Heard(from, (uint)number, _now += TimeSpan.FromMilliseconds(10));
}
