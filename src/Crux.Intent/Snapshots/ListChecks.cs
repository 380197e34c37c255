using Crux.Intent.Lists;
using Crux.Khan.Model;
using Crux.Khan.Syntax;

namespace Crux.Intent.Snapshots;

/// <summary>The checks of a list that need the other lists and the manifests.</summary>
public static class ListChecks
{
    /// <summary>Why <paramref name="list"/> can't be applied with the manifests and the other lists; null if it can.</summary>
    public static string? FindConflict(this IntentSnapshot intent, AppliedList list)
    {
        if (intent.Bound(list).Select(service => service.Problem).OfType<string>().FirstOrDefault() is { } problem)
            return $"{problem}.";
        var names = list.Services.Select(service => service.Name).ToHashSet();
        if (
            list.Services.FirstOrDefault(service =>
                service.Statement.Program.Beside is { } main && !names.Contains(main)
            ) is
            { } alone
        )
            return $"'{alone.Name}' runs beside '{alone.Statement.Program.Beside}', which is not in this list. Put both into one list.";
        if (
            intent.Services.FirstOrDefault(service => service.List != list.Name && names.Contains(service.Name)) is
            { } taken
        )
            return $"The list '{taken.List}' already runs '{taken.Name}'. Change it there, or remove it from there first; 'crux lists {taken.List}' shows that list.";
        if ((RouteClaims.FindConflict(intent, list) ?? IngressPorts.FindConflict(intent, list)) is { } claimed)
            return claimed;
        if (SleepRules.FindConflict(intent.With(list), list) is { } needed)
            return needed;

        var all = intent
            .With(list)
            .Services.Where(service => service.Horde == list.Body.Horde)
            .ToDictionary(service => service.Name);
        if (FindApartProblem(list, all) is { } apart)
            return apart;
        var statements = all.Values.Select(service => service.Statement).ToList();
        if (ServiceOrder.FindCycle(statements, service => all[service.Name].ReplacedAfter) is { } loop)
            return $"These services list each other's addresses in files, so each restart would cause the next: {string.Join(" -> ", loop)}. Give one 'on change signal HUP' or 'on change ignore'.";
        return ServiceOrder.FindCycle(statements) is { } cycle
            ? $"With the other lists, these services would depend on each other: {string.Join(" -> ", cycle)}. Remove one 'nodes', 'near' or 'after'."
            : null;
    }

    /// <summary>One warning for each service that a statement names and no list runs, or only one outside its horde.</summary>
    public static IEnumerable<string> FindDanglingNames(this IntentSnapshot intent, string horde = "")
    {
        var known = intent.Services.Select(service => service.Name).ToHashSet();
        var dangling =
            from service in intent.Services
            where service.Horde == horde
            from other in service
                .Statement.PlacedAfter()
                .Union(service.Statement.After.Select(it => it.Service))
                .Union(service.Statement.ApartFrom)
                .Union(service.Called)
                .Append(service.Statement.Program.Envoy)
                .OfType<string>()
            where !known.Contains(other) && !known.Contains(HordeNames.Qualify(horde, other))
            select $"'{service.Name}' of the list '{service.List}' depends on '{other}', which no list runs.";
        var unserved = intent
            .Services.Where(service => service.Horde == horde && service.Statement.Program.Routes.Count > 0)
            .Take(1)
            .Where(_ => intent.IngressList is null)
            .Select(service =>
                $"'{service.Name}' has a route, and no node serves routes. Add a line such as 'ingress on all' to a list of the flock."
            );
        var borrowed =
            from service in intent.Services
            where horde.Length > 0 && service.Horde == horde
            from other in service.Called.Distinct()
            where known.Contains(other) && !known.Contains(HordeNames.Qualify(horde, other))
            select $"'{service.Name}' calls '{other}', which no list of the horde runs, so it reaches the flock's own '{other}'. "
                + $"If you mean that, write \"crux://FLOCK/{other}\" with the flock's name.";
        return dangling.Concat(borrowed).Concat(unserved);
    }

    /// <summary>One warning for each template that lists a service which has no address on its node.</summary>
    public static IEnumerable<string> FindUnpublished(this IntentSnapshot intent, string horde = "")
    {
        var hidden = intent
            .Services.Where(service => service.Statement.Program.Network.IsPrivate && !service.Artifact.SelfRegistering)
            .Where(service => service.Statement.Program.Network.Ports.All(port => port.Published is null))
            .Select(service => service.Name)
            .ToHashSet();
        return from service in intent.Services
            where hidden.Count > 0 && service.Horde == horde
            from other in service.Listed.Where(hidden.Contains).Distinct()
            select $"A template of '{service.Name}' lists '{other}', which has a private network and publishes no port. "
                + "Templates and DNS list only published ports. Add 'publish' to its port, or call it through 'uses'.";
    }

    /// <summary>One warning for each port of <c>uses</c> that another service has as a fixed port.</summary>
    public static IEnumerable<string> FindPortClashes(this IntentSnapshot intent, string horde = "")
    {
        var owners = intent
            .Services.SelectMany(service => service.Statement.Program.FixedPorts.Select(port => (port, service.Name)))
            .ToLookup(it => it.port, it => it.Name);
        return from service in intent.Services
            where service.Horde == horde
            where !service.Statement.Program.Network.IsPrivate
            from use in service.Statement.Program.Uses
            from owner in owners[use.Address.Port].Take(1)
            select $"'{service.Name}' uses {use.Address}, and {(ServiceNames.IsIn(horde, owner) ? $"'{owner}'" : "a service outside the horde")} has that port too. On a common node one of them may fail; give 'uses' another port.";
    }

    // A mistyped name would keep nothing apart, and nobody would notice before a node fails.
    private static string? FindApartProblem(AppliedList list, Dictionary<string, ListedService> all)
    {
        foreach (var service in all.Values.OrderBy(service => service.Name, StringComparer.Ordinal))
        {
            var isOwn = service.List == list.Name;
            foreach (var name in service.Statement.ApartFrom)
            {
                var rule = $"'{service.Name}' runs apart from '{name}'";
                var other = all.GetValueOrDefault(name);
                if (other is null && isOwn)
                    return Spelling.Closest(name, all.Keys.Where(it => it != service.Name)) is { } meant
                        ? $"{rule}, which no list runs. Did you mean '{HordeNames.LocalOf(meant)}'?"
                        : $"{rule}, which no list runs. Correct the name, or apply that service's list first.";
                if (other?.Statement.Program.Beside is { } main && (isOwn || other.List == list.Name))
                    return $"{rule}, which is a sidecar. Write: apart from {HordeNames.LocalOf(main)}";
            }
        }
        return null;
    }
}
