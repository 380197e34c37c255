namespace Crux.Machines.Health;

/// <summary>Shows the history of a node that was reinstalled as the past of the new node with its name.</summary>
internal static class FormerNodes
{
    private const string Replaced = "its node was reinstalled";

    /// <summary>The histories that a question asks for, those of former nodes first. These are copies, which end where the new node begins.</summary>
    public static IEnumerable<HealthSeries> Merge(IReadOnlyCollection<HealthSeries> all, HealthQuestion question)
    {
        var newest = all.GroupBy(series => (series.NodeName, series.Subject.Node))
            .Select(node =>
                (Name: node.Key.NodeName, Id: node.Key.Node, Since: node.Min(series => series.FirstAtUnixMs))
            )
            .GroupBy(node => node.Name)
            .ToDictionary(namesakes => namesakes.Key, namesakes => namesakes.MaxBy(node => node.Since));
        var byFormer = all.Where(question.Fits)
            .ToLookup(series => !series.HasPoints && newest[series.NodeName].Id != series.Subject.Node);
        return byFormer[true]
            .Select(series => HandOver(series, newest[series.NodeName].Id, newest[series.NodeName].Since))
            .Concat(byFormer[false]);
    }

    private static HealthSeries HandOver(HealthSeries series, NodeId successor, long atUnixMs)
    {
        var copy = new HealthSeries(series.Subject with { Node = successor }, series.NodeName);
        var endsAt = Math.Max(atUnixMs, series.Last.AtUnixMs);
        copy.Load(series.Export(), int.MaxValue);
        copy.Take(
            new HealthRecord(
                0,
                endsAt,
                copy.Subject,
                series.NodeName,
                "",
                HealthRecordKind.Gone,
                HealthState.Left,
                Replaced
            ),
            int.MaxValue
        );
        return copy;
    }
}
