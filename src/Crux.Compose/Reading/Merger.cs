namespace Crux.Compose.Reading;

/// <summary>Merges a later file into an earlier one, or a service into the one that it extends. Both are in the long forms.</summary>
internal sealed class Merger(Budget budget)
{
    /// <summary>The merged value; null if it was reset.</summary>
    /// <param name="path">The keys that lead to it, joined by '/', with '*' for the name of a service.</param>
    public Node? Merge(Node? earlier, Node later, string path)
    {
        if (later.Tag == "!reset")
            return null;
        var isReplaced =
            later.Tag == "!override"
            || path is "/services/*/command" or "/services/*/entrypoint" or "/services/*/healthcheck/test";
        if (
            isReplaced
            || (
                path == "/services/*/logging"
                && later["driver"] is { } driver
                && driver.Text != (earlier?["driver"] ?? driver).Text
            )
        )
            earlier = null;
        if (later.IsNull)
            return path.StartsWith("/services/*/environment/", StringComparison.Ordinal) ? later : earlier ?? later;
        budget.SpendOnMerge(later.Place, earlier?.Items?.Count ?? earlier?.Fields?.Count ?? 0);
        if (later.Items is not null)
            return later with { Items = Unique((earlier?.Items ?? []).Concat(later.Items), path) };
        if (later.Fields is null)
            return later;
        // Left out here, because each removal from the map would move all that follows it.
        var kept = earlier?.Fields?.Where(field => later.Fields.GetValueOrDefault(field.Key)?.Tag != "!reset");
        var merged = (earlier?.Fields is null ? later : earlier) with { Fields = new(kept ?? []), Tag = later.Tag };
        foreach (var (key, value) in later.Fields)
        {
            if (
                Merge(merged.Fields.GetValueOrDefault(key), value, $"{path}/{(path == "/services" ? "*" : key)}") is
                { } result
            )
                merged.Fields[key] = result;
        }
        return merged;
    }

    // A later item takes the place of an earlier one with the same identity.
    private static List<Node> Unique(IEnumerable<Node> items, string path)
    {
        var unique = new OrderedDictionary<string, Node>();
        var keys = path.Split('/');
        foreach (var (index, item) in items.Index())
            unique[IdentityOf(item, keys) is { } identity ? $"={identity}" : $"{index}"] = item;
        return [.. unique.Values];
    }

    private static string? IdentityOf(Node item, string[] keys) =>
        keys switch
        {
            ["", "services", _, "volumes" or "devices" or "secrets" or "configs"] => item["target"]?.Text,
            ["", "services", _, "ports"] =>
                $"{item["host_ip"]?.Text} {item["published"]?.Text} {item["target"]?.Text} {item["protocol"]?.Text}",
            ["", "services", _, "env_file"] => item["path"]?.Text,
            [
                "",
                "services",
                _,
                "cap_add"
                or "cap_drop"
                or "dns"
                or "dns_opt"
                or "dns_search"
                or "expose"
                or "extra_hosts",
            ] => item.Text,
            ["", "services", _, "links" or "profiles" or "tmpfs"] or ["", "services", _, "networks", _, "aliases"] =>
                item.Text,
            _ => null,
        };
}
