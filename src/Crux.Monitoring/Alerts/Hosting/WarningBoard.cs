using System.Collections.Concurrent;
using Crux.Monitoring.Alerts.Rules;
using Crux.Node.Systems;
using Crux.Placement.Dean;
using Crux.Plumbing;
using Crux.Services.Operator;
using Crux.Store;

namespace Crux.Monitoring.Alerts.Hosting;

/// <summary>Carries each node's own warnings to the leader. A node without any sends nothing.</summary>
/// <remarks>Thread-safe.</remarks>
/// <param name="systems">Those whose warnings <c>crux status</c> shows.</param>
internal sealed class WarningBoard(NodeContext node, IReadOnlyList<INodeSystem> systems)
{
    /// <summary>Further warnings of one node are dropped.</summary>
    private const int MaxPerNode = 8;

    private const int MaxTextLength = 600;

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(15);

    /// <summary>A report counts for this long, so that one may get lost.</summary>
    private static readonly TimeSpan Validity = 2.5 * Period;

    private readonly ConcurrentDictionary<string, (List<string> Texts, Instant Until)> _reports = [];

    public void Add(string name, IEnumerable<string> texts) =>
        _reports[name] = (
            [.. texts.Take(MaxPerNode).Select(text => AlertText.Cut(text, MaxTextLength))],
            node.Clock.Now() + Validity
        );

    public List<(string Node, string Text)> List() =>
        [
            .. _reports
                .Where(it => node.Clock.Now() < it.Value.Until)
                .OrderBy(it => it.Key, StringComparer.Ordinal)
                .SelectMany(it => it.Value.Texts.Select(text => (it.Key, text))),
        ];

    /// <summary>Reads this node's warnings now, and returns them.</summary>
    public List<string> Refresh(FlockStanding standing)
    {
        // The leader gets those of the store with their codes.
        var ofSystems = systems.Where(it => it is not GroupInfoSystem).SelectMany(it => it.Warnings);
        List<string> own = [.. StandingReport.ListWarnings(standing, node.View.Current), .. ofSystems];
        Add(node.Facts.Name, own);
        return own;
    }

    public async Task RunAsync(CancellationToken stopping)
    {
        for (var hadWarnings = false; ; )
        {
            await Task.Delay(Period, node.Clock.Time, stopping);
            foreach (var report in _reports.Where(it => node.Clock.Now() >= it.Value.Until))
                _reports.TryRemove(report);
            try
            {
                var own = Refresh(await node.Orders.LookAsync(stopping));
                if (
                    (own.Count > 0 || hadWarnings)
                    && ProctorLink.LeaderOf(node.View.Current) is { } leader
                    && leader.Id != node.Facts.Id
                )
                {
                    await new AlertPeers.AlertPeersClient(node.Peers.Connect(leader)).ReportAsync(
                        new() { Texts = { own.Take(MaxPerNode) } },
                        deadline: DateTime.UtcNow + Period,
                        cancellationToken: stopping
                    );
                }
                hadWarnings = own.Count > 0;
            }
            catch (Exception problem) when (CallFault.IsOfNetwork(problem) && !stopping.IsCancellationRequested)
            {
                // The next report follows soon.
            }
        }
    }
}
