using Crux.Monitoring.Alerts;

namespace Crux.Operations.Alerts;

/// <summary>Which problems count, within the session's horde. An empty list of either kind means all.</summary>
public sealed record AlertChoice(IReadOnlyList<string> Lists, IReadOnlyList<string> Kinds)
{
    public AlertFilter ToFilter(NodeConnection node) =>
        new()
        {
            Horde = node.Horde,
            Lists = { Lists.Select(node.Qualify) },
            Kinds = { Kinds },
        };
}
