using Crux.Machines.Trust;

namespace Crux.Machines.Tests.Trust;

public sealed class OrderNumbersTests
{
    private const long Today = 1_800_000_000_000, Year = 31_536_000_000;

    [Theory]
    [InlineData(0, Today)]
    [InlineData(Today - 1, Today)]
    [InlineData(Today + (30 * Year), Today)]
    [InlineData(Today, -Year)]
    public void One_change_of_the_flock_goes_before_many_of_a_part_that_is_cut_off_whatever_the_clocks_say(long lastInCommon, long clockOfTheFlock)
    {
        var apart = (ulong)lastInCommon;
        var flock = OrderNumbers.Replacing(OrderNumbers.Next(apart, clockOfTheFlock), apart, isCutOff: false);
        for (var change = 1; change < (int)OrderNumbers.Lead; change++)
        {
            var before = apart;
            apart = OrderNumbers.Replacing(OrderNumbers.Next(before, Today + (100 * Year)), before, isCutOff: true);
            Assert.InRange(apart, before + 1, flock - 1);
        }
    }

    [Fact]
    public void A_clock_that_was_never_set_goes_on_from_the_highest_number() => Assert.Equal(8UL, OrderNumbers.Next(7, -Year));
}
