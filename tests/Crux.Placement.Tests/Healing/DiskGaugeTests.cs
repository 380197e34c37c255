using Crux.Khan.Planning;
using Crux.Placement.Dean;

namespace Crux.Placement.Tests.Healing;

/// <summary>When a dean reports a new figure for its disk.</summary>
public sealed class DiskGaugeTests
{
    [Theory]
    [InlineData(new long[] { 5_000, 4_600, 5_400, 4_500 }, new long[] { 5_000, 4_500 })]
    [InlineData(new long[] { 1_010, 990, 1_010, 990, 1_020, 1_100 }, new long[] { 1_010, 990, 1_100 })]
    [InlineData(new long[] { 210, 190, 205, 0, 205, 300 }, new long[] { 210, 190, 300 })]
    public void Only_a_large_change_or_a_clear_change_of_state_is_reported(long[] free, long[] expected)
    {
        var reported = default(DiskSpace);
        var figures = free.Select(bytes => reported = DiskGauge.Next(reported, new(TotalBytes: 10_000, bytes)))
            .ToList();
        Assert.Equal(expected, figures.Where((it, i) => i == 0 || it != figures[i - 1]).Select(it => it.FreeBytes));
    }
}
