using Crux.Intent.Lists;

namespace Crux.Intent.Snapshots;

/// <summary>Only a route wakes a service. So no other service may depend on one that sleeps, whichever list comes first.</summary>
internal static class SleepRules
{
    /// <param name="intent">With <paramref name="list"/>.</param>
    /// <returns>Null if the list can be applied.</returns>
    public static string? FindConflict(IntentSnapshot intent, AppliedList list)
    {
        var all = intent.Services.ToDictionary(service => service.Name);
        if (!all.Values.Any(service => service.Statement.Sleeps))
            return null;
        if (list.Services.FirstOrDefault(it => it.Statement.Sleeps && it.Artifact.SelfRegistering) is { } library)
            return $"'{library.Name}' can't sleep, because programs with the Crux library call it by name, which would not wake it. Remove its 'sleep' line.";

        var conflicts =
            from caller in all.Values
            from need in NeedsOf(caller, all)
            let sleeper = MainOf(all.GetValueOrDefault(need.Service), all)
            where sleeper is { Statement.Sleeps: true } && sleeper != MainOf(caller, all)
            where caller.List == list.Name || sleeper.List == list.Name
            select $"'{sleeper.Name}' can't sleep, because '{caller.Name}' {need.Verb} '{need.Service}', and only a route wakes it. "
                + $"Remove the 'sleep' line, or have '{caller.Name}' call it through its route.";
        return conflicts.FirstOrDefault();
    }

    // A sidecar sleeps with its main service.
    private static ListedService? MainOf(ListedService? service, Dictionary<string, ListedService> all) =>
        service?.Statement.Program.Beside is { } main ? all.GetValueOrDefault(main) : service;

    private static IEnumerable<(string Service, string Verb)> NeedsOf(
        ListedService service,
        Dictionary<string, ListedService> all
    )
    {
        var statement = service.Statement;
        foreach (var name in service.Called)
        {
            // A horde that lacks the name reaches the flock's own service.
            var own = HordeNames.Qualify(service.Horde, name);
            yield return (all.ContainsKey(own) ? own : name, "has a name for");
        }
        foreach (var prerequisite in statement.After)
            yield return (prerequisite.Service, "starts after");
        foreach (var set in statement.Sets().OfType<Khan.Model.NodeSet.NodesOf>())
            yield return (set.Service, "needs the nodes of");
        foreach (var ask in statement.Program.Routes.Select(route => route.Options.Ask).OfType<Khan.Model.AskLine>())
            yield return (ask.Service, "has a route that asks");
        if (statement.Program.Envoy is { } envoy)
            yield return (envoy, "has the envoy");
    }
}
