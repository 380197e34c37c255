using System.Net;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Khan;
using Crux.Khan.Model;

namespace Crux.Intent.History;

/// <summary>Finds the paths and ports that an earlier revision opens to clients who are kept out now.</summary>
internal static class Reopenings
{
    private const string Advice = $"If that is meant, add {Objection.Reopen}.";

    public static IEnumerable<Objection> Find(
        IntentSnapshot intent,
        AppliedList list,
        Func<string, ServiceVersions?> findPresent
    )
    {
        var present = (intent.Lists.GetValueOrDefault(list.Name)?.Services ?? [])
            .Select(service => findPresent(service.Name))
            .OfType<ServiceVersions>()
            .ToList();
        var ofPorts = list.Services.Select(next => CheckPorts(findPresent(next.Name)?.Effective, next));
        return CheckRoutes(intent, list, present).Concat(ofPorts.OfType<Objection>());
    }

    // A guarded route that goes away leaves its path to a shorter one, which may be another list's.
    private static IEnumerable<Objection> CheckRoutes(
        IntentSnapshot intent,
        AppliedList list,
        List<ServiceVersions> present
    )
    {
        // As in the ingress, a requested guard holds even if its rollout was reverted.
        var guarded = RoutesOf(present.Select(it => it.Requested)).Where(route => route.Options.HasGuards);
        var own = guarded.Concat(RoutesOf(present.Select(it => it.Effective ?? it.Requested))).ToList();
        var next = RoutesOf(list.Services).ToList();
        var others = RoutesOf(intent.Services.Where(service => service.List != list.Name)).ToList();
        var before = own.Concat(others).ToLookup(route => route.Host);
        var after = next.Concat(others).ToLookup(route => route.Host);
        foreach (var place in own.Concat(next).DistinctBy(route => (route.Host, route.Path)))
        {
            if (FindServing(before, place) is not { } now || FindServing(after, place) is not { } then)
                continue;
            if (then.Options.Redirect.Length == 0 && FindLostGuard(now.Options, then.Options) is { } guard)
                yield return new("", $"{place.Text} would lose its present '{guard}'. {Advice}", Objection.Reopen);
        }
    }

    private static IEnumerable<RouteLine> RoutesOf(IEnumerable<ListedService> services) =>
        services.SelectMany(service => service.Statement.Program.Routes);

    private static RouteLine? FindServing(ILookup<string, RouteLine> routes, RouteLine place)
    {
        var ofWildcard = HostNames.WildcardOf(place.Host) is { } wildcard ? routes[wildcard] : [];
        return Longest(routes[place.Host]) ?? Longest(ofWildcard);

        RouteLine? Longest(IEnumerable<RouteLine> ofHost) =>
            ofHost
                .Where(route => $"{place.Path}/".StartsWith($"{route.Path}/", StringComparison.Ordinal))
                .MaxBy(route => route.Path.Length);
    }

    private static string? FindLostGuard(RouteOptions now, RouteOptions then)
    {
        if (
            now.Allowed.Count > 0
            && (then.Allowed.Count == 0 || !then.Allowed.All(range => IsWithin(range, now.Allowed)))
        )
            return "allow";
        if (now.PasswordSecret.Length > 0 && then.PasswordSecret != now.PasswordSecret)
            return "password";
        if (now.Ask is { } ask && (then.Ask?.Service, then.Ask?.Target) != (ask.Service, ask.Target))
            return "ask";
        if (now.Limit is not null && then.Limit is null)
            return "limit";
        return now is { HasGuards: true, GuardsPrefix: true } && !then.GuardsPrefix ? "guard prefix" : null;
    }

    private static bool IsWithin(string range, IEnumerable<string> others)
    {
        var inner = IPNetwork.Parse(range);
        return others
            .Select(other => IPNetwork.Parse(other))
            .Any(outer => outer.PrefixLength <= inner.PrefixLength && outer.Contains(inner.BaseAddress));
    }

    private static Objection? CheckPorts(ListedService? present, ListedService next)
    {
        // On the machine's network, every port is open already.
        if (present?.Statement.Program.Network is not { IsPrivate: true } now)
            return null;
        var name = HordeNames.LocalOf(next.Name);
        var then = next.Statement.Program.Network;
        if (!then.IsPrivate)
            return new(
                name,
                $"{name} would leave its private network, which opens its ports. {Advice}",
                Objection.Reopen
            );
        var opened = then.Ports.FirstOrDefault(port =>
            port.Published is not null && !now.Ports.Any(it => Covers(it, port))
        );
        return opened is null
            ? null
            : new(
                name,
                $"{name} would publish its port '{opened.Name}' more widely than now. {Advice}",
                Objection.Reopen
            );

        static bool Covers(PortOptions open, PortOptions port) =>
            open.Name == port.Name
            && open.Published is not null
            && (open.Address == "" || open.Address == port.Address);
    }
}
