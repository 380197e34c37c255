namespace Crux.Khan.Model;

/// <summary>Orders services so that each comes after those that it depends on, and finds cycles.</summary>
public static class ServiceOrder
{
    /// <summary>The order for planning: by name where there is a choice. Services that wait for a cycle come last.</summary>
    public static IReadOnlyList<Service> ForPlanning(IReadOnlyList<Service> services)
    {
        var (ordered, blocked) = Sort(services, service => service.PlacedAfter());
        return [.. ordered, .. blocked];
    }

    /// <summary>Names that depend on each other in a cycle, for placement or for <c>after</c>, the first one repeated at the end; null if there is no cycle.</summary>
    public static IReadOnlyList<string>? FindCycle(IReadOnlyList<Service> services) =>
        FindCycle(services, service => service.PlacedAfter())
        ?? FindCycle(services, service =>
            service.After.Select(it => it.Service).Append(service.Program.Beside).OfType<string>()
        );

    /// <summary>The same for any kind of dependency.</summary>
    public static IReadOnlyList<string>? FindCycle(
        IReadOnlyList<Service> services,
        Func<Service, IEnumerable<string>> needs
    )
    {
        var blocked = Sort(services, needs).Blocked;
        if (blocked.Count == 0)
            return null;
        // Each blocked service needs another blocked one, so following them leads into a cycle.
        var byName = blocked.ToDictionary(service => service.Name);
        var path = new List<string>();
        var name = blocked[0].Name;
        for (; !path.Contains(name); name = needs(byName[name]).First(byName.ContainsKey))
            path.Add(name);
        return [.. path.Skip(path.IndexOf(name)), name];
    }

    private static (List<Service> Ordered, List<Service> Blocked) Sort(
        IReadOnlyList<Service> services,
        Func<Service, IEnumerable<string>> needs
    )
    {
        var known = services.Select(service => service.Name).ToHashSet();
        var edges = services
            .SelectMany(service =>
                needs(service).Distinct().Where(known.Contains).Select(need => (Need: need, Service: service))
            )
            .ToList();
        var dependents = edges.ToLookup(edge => edge.Need, edge => edge.Service);
        var waiting = edges.CountBy(edge => edge.Service.Name).ToDictionary();
        var ready = new PriorityQueue<Service, string>(
            services.Where(it => !waiting.ContainsKey(it.Name)).Select(it => (it, it.Name)),
            StringComparer.Ordinal
        );
        var ordered = new List<Service>();
        while (ready.TryDequeue(out var next, out _))
        {
            ordered.Add(next);
            foreach (var dependent in dependents[next.Name])
            {
                if (--waiting[dependent.Name] == 0)
                    ready.Enqueue(dependent, dependent.Name);
            }
        }
        return (
            ordered,
            [
                .. services
                    .Where(it => waiting.GetValueOrDefault(it.Name) > 0)
                    .OrderBy(it => it.Name, StringComparer.Ordinal),
            ]
        );
    }
}
