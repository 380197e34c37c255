using Crux.Monitoring;

namespace Crux.Operations.Monitoring;

/// <summary>The CPU and memory of the busiest instances and nodes.</summary>
public static class ResourceUsage
{
    private static readonly TimeSpan WatchPeriod = TimeSpan.FromSeconds(2);

    public static async Task<Outcome<TopJson>> MeasureAsync(
        Session session,
        UsageQuery query,
        CancellationToken cancellationToken
    )
    {
        var client = await MonitorClient.OnAsync(session, session.Node, query.Scope.Nodes, cancellationToken);
        var sample = await SampleAsync(client, query, cancellationToken);
        sample.Warnings.ForEach(session.Warn);
        return sample.Top;
    }

    public static async Task<int> WatchAsync(
        Session session,
        UsageQuery query,
        Action<TopSample> tell,
        CancellationToken cancellationToken
    )
    {
        var client = await MonitorClient.OnAsync(session, session.Node, query.Scope.Nodes, cancellationToken);
        while (true)
        {
            tell(await SampleAsync(client, query, cancellationToken));
            await Task.Delay(WatchPeriod, cancellationToken);
        }
    }

    private static async Task<TopSample> SampleAsync(
        MonitorClient client,
        UsageQuery query,
        CancellationToken cancellationToken
    )
    {
        var question = query.Scope.ToQuestion(Topic.Usage);
        question.ByMemory = query.ByMemory;
        var reply = await client.AskAsync(question, cancellationToken);
        var busiest = reply
            .Nodes.OrderByDescending(it =>
                question.ByMemory ? (double)it.MemoryBytes / it.MemoryTotalBytes : it.Cpu / it.Cores
            )
            .Take(question.Limit);
        var top = new TopJson(
            [
                .. reply.Instances.Select(it => new TopInstanceJson(
                    it.Service,
                    it.Instance,
                    it.Index,
                    it.Id,
                    it.Node,
                    it.Cpu,
                    it.CpuLimit > 0 ? it.CpuLimit : null,
                    it.MemoryBytes,
                    it.MemoryLimitBytes > 0 ? it.MemoryLimitBytes : null
                )),
            ],
            [.. busiest.Select(ToJson)],
            query.OfNodes ? reply.Nodes.Count > question.Limit : reply.Truncated,
            reply.Missing
        );
        return new(top, [.. reply.Warnings]);
    }

    private static TopNodeJson ToJson(NodeUsage node)
    {
        var json = new TopNodeJson(
            node.Name,
            node.Cpu,
            node.Cores,
            node.MemoryBytes,
            node.MemoryTotalBytes,
            node.Instances,
            null,
            null
        );
        return node.DiskTotalBytes > 0
            ? json with
            {
                DiskFreeBytes = node.DiskFreeBytes,
                DiskTotalBytes = node.DiskTotalBytes,
            }
            : json;
    }
}
