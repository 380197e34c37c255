using Crux.Khan.Model;
using Crux.Khan.Planning;

namespace Crux.Khan.Tests;

public sealed class ReservationTests
{
    // The node has 4 cores and 8 GiB.
    [Theory]
    [InlineData("cpu 2", 2)]
    [InlineData("cpu 2\nreserve cpu 0", 9)]
    [InlineData("cpu 2\nreserve cpu 1", 4)]
    [InlineData("reserve cpu 500m", 8)]
    [InlineData("memory 4GiB", 2)]
    [InlineData("memory 4GiB\nreserve memory 1GiB", 8)]
    public void A_node_is_filled_by_reservations_and_without_one_by_limits(string lines, int placed) =>
        Assert.Equal(placed, Plan(lines, quota: null).Slots.Count);

    [Fact]
    public void A_quota_counts_the_limits() =>
        Assert.Equal(3, Plan("cpu 1\nreserve cpu 0", new Resources(3_000, 0, 0)).Slots.Count);

    [Theory]
    [InlineData("cpu 1\nreserve cpu 2", "more cpu than its limit")]
    [InlineData("reserve memory 2GiB\nmemory 1GiB", "more memory than its limit")]
    [InlineData("reserve cpu 1\nreserve cpu 1", "already has 'reserve cpu'")]
    [InlineData("reserve disk 1GiB", "'cpu' or 'memory'")]
    public void A_reservation_that_makes_no_sense_is_an_error(string lines, string words) =>
        Assert.Contains(words, Assert.Single(KhanList.Read($"run a1 {{\n{lines}\n}}").Errors).Message);

    private static ServicePlan Plan(string lines, Resources? quota)
    {
        var service = Assert.Single(KhanList.Read($"run a1 x9 {{\n{lines}\n}}").Services);
        return Assert.Single(Planner.Plan(new PlanInput([service with { Quota = quota }], PlannerTests.Nodes(1), [])));
    }
}
