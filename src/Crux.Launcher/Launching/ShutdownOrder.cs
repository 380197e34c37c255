using Crux.Contracts.Instances;

namespace Crux.Launcher.Launching;

/// <summary>Decides which instances a shutdown stops next: the reverse order of their starts, and per-node agents last. It does no IO.</summary>
internal static class ShutdownOrder
{
    /// <summary>All should have exited by then. <c>fulcrum-instances.service</c> waits for 120 s.</summary>
    public const int LimitMs = 110_000;

    /// <summary>An instance whose own <c>stop within</c> leaves less than this still waits so long for its turn.</summary>
    private const int MinWaitMs = 5_000;

    /// <param name="running">The instances that still have a process, also those that are stopping.</param>
    /// <param name="elapsedMs">Since the shutdown began.</param>
    public static List<InstanceSpec> Due(IReadOnlyList<InstanceSpec> running, long elapsedMs)
    {
        var needed = running.SelectMany(spec => spec.After).ToHashSet();
        var late = AgentsAndTheirNeeds(running);
        var hasEarly = running.Any(spec => !late.Contains(ServiceOf(spec)));
        var free = running
            .Where(spec => !needed.Contains(ServiceOf(spec)) && !(hasEarly && late.Contains(ServiceOf(spec))))
            .ToList();
        // Old and new versions of two services can each be after the other.
        if (free.Count == 0)
            free = [.. running.Where(spec => !(hasEarly && late.Contains(ServiceOf(spec))))];
        var overdue = running.Where(spec => elapsedMs >= Math.Max(MinWaitMs, LimitMs - Lifecycle.StopMsOf(spec)));
        return [.. free.UnionBy(overdue, spec => spec.Id)];
    }

    private static string ServiceOf(InstanceSpec spec) => InstanceName.Parse(spec.Instance).Api;

    private static HashSet<string> AgentsAndTheirNeeds(IReadOnlyList<InstanceSpec> running)
    {
        var needs = running.ToLookup(ServiceOf, spec => spec.After);
        var found = new HashSet<string>();
        var open = new Stack<string>(running.Where(spec => spec.PerNode).Select(ServiceOf));
        while (open.TryPop(out var service))
        {
            foreach (var need in found.Add(service) ? needs[service].SelectMany(after => after) : [])
                open.Push(need);
        }
        return found;
    }
}
