using System.Security.Cryptography;
using Crux.Contracts.Files;
using Crux.Pastiche.Transfers;

namespace Crux.Pastiche.Tests.Transfers;

public sealed class CopyPlanTests
{
    private static readonly Member[] Members =
    [
        .. "aaaaaabc".Select(
            (rack, index) =>
                new Member
                {
                    Id = new NodeId(0, (ulong)index),
                    Name = $"n{index}",
                    Address = default,
                    Incarnation = 1,
                    Rack = $"{rack}",
                }
        ),
    ];

    private static readonly Checksum[] Sums =
    [
        .. Enumerable.Range(0, 100).Select(index => Checksum.FromHash(SHA256.HashData([(byte)index]))),
    ];

    [Fact]
    public void Copies_go_to_the_racks_that_have_none() =>
        Assert.All(Sums, sum =>
            Assert.Equal(["b", "c"], CopyPlan.Choose(sum, ["a"], Members, 2).Select(member => member.Rack).Order())
        );

    [Fact]
    public void Files_spread_over_all_nodes_of_a_rack() =>
        Assert.Equal(6, Sums.Select(sum => CopyPlan.Choose(sum, ["b", "c"], Members, 1).Single()).Distinct().Count());

    [Fact]
    public void The_choice_does_not_depend_on_the_order_of_the_members() =>
        Assert.All(Sums, sum =>
            Assert.Equal(CopyPlan.Choose(sum, [], Members, 3), CopyPlan.Choose(sum, [], Members.Reverse(), 3))
        );

    [Fact]
    public void Too_few_candidates_are_all_chosen() => Assert.Single(CopyPlan.Choose(Sums[0], ["a"], Members[..1], 2));
}
