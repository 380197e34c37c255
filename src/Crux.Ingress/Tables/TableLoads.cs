using Crux.Intent.Snapshots;
using Crux.Scheduling.Load;

namespace Crux.Ingress.Tables;

/// <summary>Maps between proctor and the gateway, for the services that follow their requests. It does no IO.</summary>
internal static class TableLoads
{
    /// <summary>For the services of these routes.</summary>
    public static Dictionary<string, TableLoad> Of(IEnumerable<TableRoute> routes, Catalog catalog)
    {
        var loads = new Dictionary<string, TableLoad>();
        foreach (var name in routes.Select(route => route.Service).Distinct())
        {
            var statement = catalog.Services.GetValueOrDefault(name)?.Effective?.Statement;
            if (statement is not ({ Sleeps: true } or { Program.Load.Requests: > 0 }))
                continue;
            loads[name] = new()
            {
                Requests = statement.Program.Load.Requests,
                Sleeps = statement.Sleeps,
                WakeProblem = catalog.Intent.Counts.GetValueOrDefault(name)?.WakeProblem ?? "",
            };
        }
        return loads;
    }

    /// <param name="report">It has <see cref="IngressReport.Demand"/>.</param>
    public static List<RequestSample> SamplesOf(IngressReport report)
    {
        var answering = report.Instances.Where(it => it.Finished > it.Failed).Select(it => it.Service).ToHashSet();
        return
        [
            .. report.Demand.Services.Select(it => new RequestSample(it.Service, it.Target, it.Open)
            {
                IsAwaited = it.Awaited,
                HasAnswered = answering.Contains(it.Service),
                LacksInstance = it.LacksInstance,
            }),
        ];
    }
}
