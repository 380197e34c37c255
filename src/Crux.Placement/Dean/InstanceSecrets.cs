using Crux.Contracts.Instances;
using Crux.Intent.Lists;
using Crux.Scheduling;
using Crux.Scheduling.Dean;
using Crux.Store.Manifests;

namespace Crux.Placement.Dean;

/// <summary>Reads the secrets of one instance, from its own manifest and from those of other services.</summary>
internal static class InstanceSecrets
{
    /// <summary>By their names in the spec.</summary>
    /// <exception cref="SecretException">One of them can't be read now.</exception>
    public static async Task<Dictionary<string, string>> ReadAsync(
        ManifestSystem manifests,
        StoredShare share,
        StoredAssignment stored,
        CancellationToken cancellationToken
    )
    {
        var reader = stored.Assignment.Service;
        var secrets = new Dictionary<string, string>();
        var names = stored.Spec.Secrets.Select(secret =>
            (Text: secret.Name, Parsed: SecretName.Of(secret.Name, reader))
        );
        foreach (var owned in names.GroupBy(name => name.Parsed.Owner))
        {
            var manifest = new Document(
                share.Manifests[DeanShare.ManifestKeyOf(stored.Assignment, owned.Key)].Memory
            ).Manifest
                ?? throw new InstanceRefusedException("This fulcrum can't read the service's manifest. Upgrade it.");
            var keys = owned.Select(name => name.Parsed.Key);
            var texts = await (
                owned.Key == reader
                    ? manifests.ReadSecretsAsync(manifest, keys, cancellationToken)
                    : manifests.ReadSharedSecretsAsync(reader, manifest, keys, cancellationToken)
            );
            foreach (var (text, parsed) in owned)
                secrets[text] = texts[parsed.Key];
        }
        return secrets;
    }
}
