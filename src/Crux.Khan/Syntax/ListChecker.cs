using Crux.Khan.Model;

namespace Crux.Khan.Syntax;

/// <summary>The checks that need the whole list. It also connects each use of a named set to its definition.</summary>
internal static class ListChecker
{
    /// <summary>One level of parentheses holds up to an 'or' and an 'and'.</summary>
    private const int MaxDepth = (2 * KhanList.MaxNesting) + 3;

    public static void Check(List<(Token Name, Service Service)> services, NamedSets names, TokenReader tokens)
    {
        CheckSets(names, tokens);
        if (services.Count > KhanList.MaxServices)
        {
            tokens.Report(
                services[KhanList.MaxServices].Name,
                $"A list has at most {KhanList.MaxServices} services.",
                "Split it into several lists."
            );
            return;
        }
        var byName = new Dictionary<string, (Token Name, Service Service)>();
        foreach (var (name, service) in services)
        {
            if (!byName.TryAdd(service.Name, (name, service)))
                tokens.Report(
                    name,
                    $"Line {byName[service.Name].Name.Line} already runs '{service.Name}'.",
                    "Keep one statement for each api, and use a count for more instances."
                );
            if (service.Program.Update.Follows && (service.Instance is not null || service.Program.IsInstalled))
                tokens.Report(
                    name,
                    $"'{service.Name}' can't follow what is published, because it names a version or an installed program.",
                    $"Remove 'follow', or write 'run {service.Name}' with no absolute 'exec'."
                );
            if (service.Program.Envoy == service.Name)
                tokens.Report(
                    name,
                    $"'{service.Name}' can't be its own envoy.",
                    "Run the envoy as a service of its own."
                );
            if (
                service.Program.IsExclusive
                && (service.On is not null || service.Min > 1 || service.Count is not Count.Number { Value: <= 1 })
            )
                tokens.Report(
                    name,
                    $"'{service.Name}' is exclusive, so it has only one instance.",
                    "Remove its count or its 'on'; use 'where' to choose nodes."
                );
        }
        SidecarChecker.Check(byName, tokens);
        LoadChecker.Check(byName.Values, tokens);
        if (ServiceOrder.FindCycle([.. byName.Values.Select(it => it.Service)]) is { } cycle)
            tokens.Report(
                byName[cycle[0]].Name,
                $"These services depend on each other: {string.Join(" -> ", cycle)}.",
                "Remove one 'nodes', 'near', 'beside' or 'after'. To keep a service's own instances apart, use 'apart'."
            );
    }

    /// <summary>Reports the first service that gets too many names. The others of its networks would only repeat that.</summary>
    public static void CheckNames(
        List<(Token Name, Service Service)> services,
        ListNetworks networks,
        TokenReader tokens
    )
    {
        if (tokens.Errors.Count > 0 || services.Find(it => networks.HasTooMany(it.Service)) is not (var name, not null))
            return;
        tokens.Report(
            name,
            $"A service has at most {ListNetworks.MaxNames} names for others, and the networks of {name.Quoted} give it more.",
            "Use fewer names, or smaller networks."
        );
    }

    private static void CheckSets(NamedSets names, TokenReader tokens)
    {
        foreach (var (name, use) in names.Uses)
        {
            if (names.Definitions.TryGetValue(use.Name, out var definition))
                use.Definition = definition.Set;
            else if (tokens.Errors.Count < KhanList.MaxErrors)
                tokens.Report(
                    name,
                    $"No set is called {name.Quoted}.",
                    Spelling.Closest(use.Name, names.Definitions.Keys.Append("all")) is { } meant
                        ? $"Did you mean '{meant}'?"
                        : $"Define it with 'let', or write label({use.Name}) for the nodes with that attribute, or name == \"{use.Name}\" for one node."
                );
        }
        var depths = new Dictionary<NodeSet, int>(ReferenceEqualityComparer.Instance);
        foreach (var (name, set) in names.Definitions.Values)
        {
            if (set is not null && Depth(set, 0, depths) > MaxDepth)
            {
                tokens.Report(
                    name,
                    $"The set {name.Quoted} depends on a set that is defined by itself, or its sets nest too deep.",
                    "Remove the cycle, or use fewer levels of 'let'."
                );
                return;
            }
        }
    }

    // Remembers each result, because a few lines of 'let' can describe an exponentially large tree.
    private static int Depth(NodeSet set, int above, Dictionary<NodeSet, int> depths)
    {
        if (above > MaxDepth)
            return above;
        if (!depths.TryGetValue(set, out var depth))
            depths[set] = depth = 1 + set.Parts.Select(part => Depth(part, above + 1, depths)).DefaultIfEmpty().Max();
        return depth;
    }
}
