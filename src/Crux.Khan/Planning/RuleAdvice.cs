using Crux.Khan.Model;
using Crux.Khan.Syntax;

namespace Crux.Khan.Planning;

/// <summary>Finds the names in a statement's rules that no node has, since those are probably typing mistakes.</summary>
public static class RuleAdvice
{
    private const int MaxNamed = 5;

    private static readonly string[] BuiltIn = ["name", "node", "rack", "memory"];

    /// <summary>One or two sentences for each such name.</summary>
    /// <param name="services">The names of all services.</param>
    public static IEnumerable<string> For(Service service, IReadOnlyList<PlanNode> nodes, IEnumerable<string> services)
    {
        var ofSets = service
            .Sets()
            .Select(set => set is NodeSet.NodesOf other ? ForService(other.Service, services) : For(set, nodes));
        return ofSets.Concat(service.Apart.Select(key => ForKey(key, nodes))).OfType<string>().Distinct();
    }

    /// <summary>The same for a set outside a list.</summary>
    public static IEnumerable<string> For(NodeFilter filter, IReadOnlyList<PlanNode> nodes) =>
        WithParts(filter.Set).Select(set => For(set, nodes)).OfType<string>().Distinct();

    private static IEnumerable<NodeSet> WithParts(NodeSet set) => set.Parts.SelectMany(WithParts).Prepend(set);

    private static string? For(NodeSet set, IReadOnlyList<PlanNode> nodes) =>
        set switch
        {
            NodeSet.Label label => ForKey(label.Key, nodes),
            NodeSet.Comparison comparison => ForKey(comparison.Key, nodes) ?? ForValue(comparison, nodes),
            _ => null,
        };

    private static string? ForService(string name, IEnumerable<string> services) =>
        services.Contains(name) ? null : $"No list runs '{name}'.{Suggest(name, services)}";

    private static string? ForKey(string key, IReadOnlyList<PlanNode> nodes)
    {
        if (nodes.Any(node => node.ValueOf(key) is not null))
            return null;
        var known = nodes
            .SelectMany(node => node.Attributes.Keys)
            .Union(BuiltIn)
            .Where(other => other != key)
            .Order(StringComparer.Ordinal);
        return $"No node has the attribute '{key}'.{Suggest(key, known)}";
    }

    private static string? ForValue(NodeSet.Comparison comparison, IReadOnlyList<PlanNode> nodes)
    {
        if (comparison.Operator is not ("==" or "in"))
            return null;
        var values = nodes
            .Select(node => node.ValueOf(comparison.Key))
            .OfType<string>()
            .Distinct()
            .Order(StringComparer.Ordinal)
            .ToList();
        if (comparison.Values.FirstOrDefault(value => !values.Contains(value)) is not { } unknown)
            return null;
        var advice =
            values.Count <= MaxNamed ? $" The nodes have {string.Join(", ", values)}." : Suggest(unknown, values);
        return $"No node has {comparison.Key} '{unknown}'.{advice}";
    }

    private static string Suggest(string typed, IEnumerable<string> known) =>
        Spelling.Closest(typed, known) is { } meant ? $" Did you mean '{meant}'?" : "";
}
