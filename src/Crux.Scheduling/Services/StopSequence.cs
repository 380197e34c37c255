using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Khan.Model;
using Crux.Scheduling.Nodes;

namespace Crux.Scheduling.Services;

/// <summary>
/// The order of stops on a draining node. A service with <c>on</c> has no replacement elsewhere that could serve the node's other
/// instances, so it stops after them, and after the other such services that name it in <c>after</c>.
/// </summary>
internal static class StopSequence
{
    /// <summary>Reports of the node end the wait. This covers an instance that is taken away before the node has seen it.</summary>
    public static readonly TimeSpan LookPeriod = TimeSpan.FromSeconds(10);

    /// <summary>The service on a node that must exit before <paramref name="service"/> stops there; null if there is none.</summary>
    public static string? FindUser(ListedService service, NodeRecord node, Catalog catalog)
    {
        var running = node.Instances.Values.Where(it => it.Service.Length > 0 && MayRun(it));
        return FindUserAmong(service, running.Select(it => it.Service), catalog);
    }

    /// <summary>The same among the services that run there.</summary>
    public static string? FindUserAmong(ListedService service, IEnumerable<string> running, Catalog catalog)
    {
        if (service.Statement.On is null)
            return null;
        return running.FirstOrDefault(other =>
            other != service.Name && StopsFirst(StatementOf(other), service.Statement, StatementOf)
        );

        Service? StatementOf(string name) => catalog.Services.GetValueOrDefault(name)?.Effective?.Statement;
    }

    private static bool MayRun(InstanceRecord record) =>
        (record.Assignment is not null || record.IsLeaving)
        && InstanceStates.Of(record.Report) is not (InstanceStates.Exited or InstanceStates.Failed);

    // Lists are checked for cycles one by one, so two services of two lists may each name the other. Then neither waits.
    private static bool StopsFirst(Service? other, Service agent, Func<string, Service?> statementOf) =>
        other?.On is null
        || other.Program.IsJob
        || (Needs(other, agent.Name, statementOf) && !Needs(agent, other.Name, statementOf));

    private static bool Needs(Service service, string name, Func<string, Service?> statementOf)
    {
        var seen = new HashSet<string>();
        var open = new Stack<Service>([service]);
        while (open.TryPop(out var next))
        {
            foreach (
                var need in next.After.Select(it => it.Service).Where(seen.Add).Select(statementOf).OfType<Service>()
            )
                open.Push(need);
        }
        return seen.Contains(name);
    }
}
