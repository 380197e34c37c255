namespace Crux.Operations.Registries;

/// <summary>One <c>[[registry]]</c> table of registries.conf.</summary>
/// <param name="values">By their paths in the table, such as <c>mirror:0:location</c>.</param>
internal sealed class RegistryRule(IReadOnlyDictionary<string, string> values)
{
    public string Prefix { get; } =
        (
            values.GetValueOrDefault("prefix") is { Length: > 0 } prefix
                ? prefix
                : values.GetValueOrDefault("location", "")
        ).TrimEnd('/');

    /// <summary>What follows the prefix in a full name; null if the rule is not for that name.</summary>
    public string? FindRest(ImageReference reference)
    {
        var name = reference.ToString();
        if (Prefix is ['*', '.', ..])
        {
            var host = reference.Host.Split(':')[0];
            return host.EndsWith(Prefix[1..], StringComparison.Ordinal) ? name[host.Length..] : null;
        }
        var rest = name.StartsWith(Prefix, StringComparison.Ordinal) ? name[Prefix.Length..] : null;
        return rest is "" or ['/' or ':' or '@', ..] ? rest : null;
    }

    /// <summary>The places to ask about a tag, in order. None if only skopeo may ask.</summary>
    public IEnumerable<ImageSource> SourcesOf(ImageReference tag)
    {
        // After an answer the image is pulled by its digest, which a rule for tags alone would send elsewhere.
        var isForTags = FindRest(tag) == "" || values.Values.Contains("tag-only");
        if (IsOn("blocked") || isForTags)
            yield break;
        var mirrors = Enumerable
            .Range(0, values.Count)
            .Select(index => $"mirror:{index}:")
            .Where(mirror => values.ContainsKey($"{mirror}location") && !IsOn("mirror-by-digest-only"))
            .Where(mirror => values.GetValueOrDefault($"{mirror}pull-from-mirror") != "digest-only");
        foreach (var table in mirrors.Append(""))
        {
            var location = values.GetValueOrDefault($"{table}location", "").TrimEnd('/');
            if ((location.Length == 0 ? tag : ImageReference.Read(location + FindRest(tag))) is { } moved)
                yield return new(moved, IsOn($"{table}insecure"));
        }
    }

    private bool IsOn(string key) => values.GetValueOrDefault(key) == "true";
}
