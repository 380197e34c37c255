using Crux.Khan;
using Crux.Operations;
using Crux.Operations.Lists;

namespace Crux.Cli.Tests.Placement;

public sealed class ScaleTests
{
    [Theory]
    [InlineData("run web1", "run web1 x5")]
    [InlineData("run  web1_2 X2   # x9 at most", "run  web1_2 x5   # x9 at most")]
    [InlineData("run web1 apart node x 10% min 2 max 3 { port x1 }", "run web1 x5 apart node { port x1 }")]
    [InlineData("run x1 x0\nrun web1 after x1 x((size(all) - 1) * 2)", "run x1 x0\nrun web1 x5 after x1")]
    [InlineData("\uFEFF# shop\r\nrun web1 where name == \"x2\" x2\r\n", "# shop\nrun web1 x5 where name == \"x2\"\n")]
    public void Only_the_count_changes(string before, string after) =>
        Assert.Equal(after, Scaling.Rewrite(before, "web1", 5));

    [Theory]
    [InlineData("run web1 on all", "each node of a set")]
    [InlineData("run db1\nrun web1 beside db1", "Scale that")]
    [InlineData("run web1 x(manifest.copies + 1)", "crux manifest set web1")]
    public void A_count_that_comes_from_elsewhere_is_refused(string text, string advice) =>
        Assert.Contains(advice, Assert.Throws<Failure>(() => Scaling.Rewrite(text, "web1", 5)).Message);

    [Fact]
    public void Clauses_in_any_order_keep_their_meaning()
    {
        string[] counts = ["", "x2", "x 3", "x50%", "x(1 + (2))"];
        string[] clauses =
        [
            "min 1",
            "max 9",
            "where cores >= 2 and rack != \"max 1\"",
            "apart rack, node",
            "after 50% of x1",
            "prefer near x1 (20)",
        ];
        var random = new Random(7);
        for (var i = 0; i < 500; i++)
        {
            string[] parts = [counts[random.Next(counts.Length)], .. clauses.Where(_ => random.Next(2) == 0)];
            random.Shuffle(parts);
            var kept = parts.Where(part => part.Length > 0 && part[0] is not ('x' or 'm'));
            var edited = Scaling.Rewrite($"run x1\nrun web1 {string.Join(' ', parts)}", "web1", i);
            Assert.Equal(
                KhanFormatter.Format($"run x1\nrun web1 x{i} {string.Join(' ', kept)}"),
                KhanFormatter.Format(edited)
            );
        }
    }
}
