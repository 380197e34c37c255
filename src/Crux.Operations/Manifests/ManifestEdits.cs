using Crux.Documents;
using Crux.Operations.Settings;

namespace Crux.Operations.Manifests;

/// <summary>Changes the content of a manifest, whose keys match without case.</summary>
public static class ManifestEdits
{
    /// <exception cref="Failure">One of the keys is a secret.</exception>
    public static void Set(this ManifestBody body, IEnumerable<Setting> settings)
    {
        var spellings = body.Values.Keys.ToHashSet(ManifestRules.KeyComparer);
        foreach (var (key, value, _) in settings)
        {
            if (body.Secrets.Keys.Contains(key, ManifestRules.KeyComparer))
                throw new Failure(
                    ExitCode.Refused,
                    $"Nothing was changed: '{key}' is a secret. Change it with 'crux secret set', or remove it first with 'crux manifest unset'."
                );
            body.Values[spellings.TryGetValue(key, out var known) ? known : key] = value;
        }
    }

    /// <summary>Keeps only the nodes that <paramref name="present"/> allows too, so that a revert gives no secret to a node whose permission was withdrawn.</summary>
    public static void LimitAllowedNodes(this ManifestBody body, IReadOnlyList<string> present)
    {
        if (present.Contains(ManifestRules.AllNodes))
            return;
        string[] allowed =
        [
            .. body.AllowedNodes.Contains(ManifestRules.AllNodes) ? present : body.AllowedNodes.Intersect(present),
        ];
        body.AllowedNodes.Clear();
        body.AllowedNodes.AddRange(allowed);
    }

    public static void SetAllowedServices(this ManifestBody body, IEnumerable<string> services)
    {
        string[] allowed = [.. services];
        body.AllowedServices.Clear();
        body.AllowedServices.AddRange(allowed);
    }

    /// <summary>Removes a value or a secret, and returns whether there was one.</summary>
    public static bool Unset(this ManifestBody body, string key) =>
        body.Values.Keys.Concat(body.Secrets.Keys).FirstOrDefault(it => ManifestRules.KeyComparer.Equals(it, key))
            is { } known
        && (body.Values.Remove(known) || body.Secrets.Remove(known));
}
