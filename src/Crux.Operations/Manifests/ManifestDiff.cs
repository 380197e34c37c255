using Crux.Documents;

namespace Crux.Operations.Manifests;

/// <summary>What differs between two versions of a manifest.</summary>
internal static class ManifestDiff
{
    public static List<SettingChangeJson> Between(Manifest? before, Manifest? after) =>
        [
            .. Compare("value", before, after, manifest => manifest.Values)
                // A value that has become a secret is not repeated.
                .Select(change =>
                    after?.Secrets.ContainsKey(change.Key) == true ? change with { Before = null } : change
                ),
            .. Compare("secret", before, after, manifest => manifest.Secrets)
                .Select(change => change with { Before = null, After = null }),
            .. Compare("node", before, after, manifest => manifest.AllowedNodes.Distinct().ToDictionary(id => id))
                .Select(change => change with { Before = null, After = null }),
            .. Compare("service", before, after, manifest =>
                    manifest.AllowedServices.Select(HordeNames.LocalOf).Distinct().ToDictionary(name => name)
                )
                .Select(change => change with { Before = null, After = null }),
        ];

    private static IEnumerable<SettingChangeJson> Compare(
        string kind,
        Manifest? before,
        Manifest? after,
        Func<Manifest, IReadOnlyDictionary<string, string>> part
    )
    {
        var old = before is null ? new Dictionary<string, string>() : part(before);
        var now = after is null ? new Dictionary<string, string>() : part(after);
        return from key in now.Keys.Union(old.Keys, ManifestRules.KeyComparer).Order(NaturalOrder.Instance)
            let was = old.GetValueOrDefault(key)
            let value = now.GetValueOrDefault(key)
            where was != value
            select new SettingChangeJson(
                kind,
                key,
                was is null ? "added"
                    : value is null ? "removed"
                    : "changed",
                was,
                value
            );
    }
}
