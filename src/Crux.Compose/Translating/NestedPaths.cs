namespace Crux.Compose.Translating;

/// <summary>Finds the paths that overlap, without comparing each with every other.</summary>
internal static class NestedPaths
{
    /// <summary>Those that are below another of the paths, or have one below them.</summary>
    public static HashSet<string> Among(IEnumerable<string> paths)
    {
        var nested = new HashSet<string>();
        var outermost = default(string);
        // In this order, a folder is directly followed by all that is below it.
        foreach (var folder in paths.Distinct().Select(path => $"{path}/").Order(StringComparer.Ordinal))
        {
            if (outermost is not null && folder.StartsWith(outermost, StringComparison.Ordinal))
                nested.UnionWith([outermost[..^1], folder[..^1]]);
            else
                outermost = folder;
        }
        return nested;
    }
}
