using Crux.Compose;
using Crux.Documents;
using Crux.Operations.Lists;
using Crux.Operations.Manifests;

namespace Crux.Operations.History;

/// <summary>Decides what a rollback makes of a service's manifest. It does no IO.</summary>
internal static class EarlierSettings
{
    /// <summary>The present manifest with the values and the secrets of an earlier one.</summary>
    /// <remarks>
    /// Who may read the secrets stays as it is, so a withdrawn permission does not return.
    /// A secret that was added since stays too: nobody could read it back to set it again.
    /// </remarks>
    public static ManifestBody Restore(Manifest? present, Manifest? earlier, bool keepsSecrets)
    {
        var body = present?.CopyBody() ?? new();
        body.Values.Clear();
        foreach (var (key, value) in earlier?.Values.Where(it => !ProjectSecrets.IsDigest(it.Key)) ?? [])
        {
            if (MayReplace(key))
                body.Values[key] = value;
        }
        foreach (var (key, reference) in earlier?.Secrets.AsEnumerable() ?? [])
        {
            if (MayReplace(key))
                body.Secrets[key] = reference;
        }
        return body;

        // If so, the key is free afterwards.
        bool MayReplace(string key)
        {
            if (present?.Secrets.ContainsKey(key) != true)
                return true;
            return (!keepsSecrets || ServiceSecret.IsShipped(key)) && body.Unset(key);
        }
    }
}
