using Crux.Machines.Health;

namespace Crux.Machines.Tests.Health;

public sealed class FormerNodeTests
{
    [Theory]
    [InlineData(HealthLevel.Node)]
    [InlineData(HealthLevel.Place)]
    public void A_reinstalled_node_has_one_line_and_its_former_self_is_down_only_until_it_returns(HealthLevel level)
    {
        var (former, present) = (SeriesOf(node: 2, upAtUnixMs: 0), SeriesOf(node: 1, upAtUnixMs: 5_000));
        former.Take(
            new(0, 4_000, former.Subject, "n3", "a", HealthRecordKind.Gone, HealthState.Down, "lost"),
            maxChanges: 9
        );
        var question = new HealthQuestion(level, "", "", "n3", 0, 10_000, 10);
        var sheet = new HealthSheet(question, "mill");

        foreach (var series in FormerNodes.Merge([present, former], question))
            sheet.Add(series);

        var line = Assert.Single(sheet.Lines());
        Assert.Equal((HealthState.Up, 1, 1, 1_000), (line.State, line.Up, line.Expected, line.Tally.DownMs));
    }

    private static HealthSeries SeriesOf(ulong node, long upAtUnixMs)
    {
        var series = new HealthSeries(new(InstanceName.Parse("web1_1"), new NodeId(0, node)), "n3");
        series.Take(
            new(0, upAtUnixMs, series.Subject, "n3", "a", HealthRecordKind.There, HealthState.Up, ""),
            maxChanges: 9
        );
        return series;
    }
}
