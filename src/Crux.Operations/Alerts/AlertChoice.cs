using Crux.Monitoring.Alerts;
using Crux.Operations.Services;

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

    /// <summary>It is no error, because a list may be applied later.</summary>
    public async Task WarnOfUnknownListsAsync(Session session, CancellationToken cancellationToken)
    {
        if (Lists.Count == 0)
            return;
        var known = await new PlacementClient(session).GetListsAsync("", cancellationToken);
        foreach (var name in Lists.Where(name => !known.Exists(list => list.Name == session.Node.Qualify(name))))
            session.Warn($"No list is called '{name}', so that filter matches nothing now. See 'crux lists'.");
    }
}
