namespace Crux.Scheduling.Load;

/// <summary>Adds up the nodes' measurements. A report costs as much as it has entries, whatever the size of the services.</summary>
/// <remarks>A report holds until the next one, or until its stream ends.</remarks>
internal sealed class LoadBook
{
    private readonly Dictionary<NodeId, NodeLoad> _reports = [];
    private readonly Dictionary<string, ServiceLoad> _sums = [];

    public ServiceLoad this[string service] => _sums.GetValueOrDefault(service);

    public bool CountsRequests(NodeId node) => _reports.GetValueOrDefault(node)?.CountsRequests == true;

    /// <param name="report">Null if the node's stream has ended.</param>
    public void Take(NodeId node, NodeLoad? report, Instant now)
    {
        if (_reports.Remove(node, out var before))
            Add(before, sign: -1, at: null);
        if (report is null)
            return;
        _reports[node] = report;
        Add(report, sign: 1, now);
    }

    private void Add(NodeLoad report, int sign, Instant? at)
    {
        foreach (var (service, cpu) in report.Cpu)
        {
            var sum = this[service];
            Put(
                service,
                sum with
                {
                    WarmMillis = sum.WarmMillis + (sign * cpu.WarmMillis),
                    Warm = sum.Warm + (sign * cpu.Warm),
                    ColdMillis = sum.ColdMillis + (sign * cpu.ColdMillis),
                    Cold = sum.Cold + (sign * cpu.Cold),
                    CpuAt = at ?? sum.CpuAt,
                }
            );
        }
        foreach (var (service, open) in report.OpenMillis)
        {
            var sum = this[service];
            Put(
                service,
                sum with
                {
                    OpenMillis = sum.OpenMillis + (sign * open),
                    ActiveNodes = sum.ActiveNodes + sign,
                }
            );
        }
    }

    private void Put(string service, ServiceLoad sum)
    {
        if (sum is { Warm: 0, Cold: 0, ActiveNodes: 0 })
            _sums.Remove(service);
        else
            _sums[service] = sum;
    }
}
