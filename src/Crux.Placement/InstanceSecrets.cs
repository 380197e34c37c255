using Crux.Contracts.Instances;
using Crux.Documents;
using Crux.Intent.Lists;
using Crux.Scheduling;
using Crux.Scheduling.Dean;
using Crux.Store.Manifests;

namespace Crux.Placement;

/// <summary>Reads the secrets of one instance, from its own manifest and from those of other services.</summary>
internal static class InstanceSecrets
{
    /// <summary>By their names in the spec.</summary>
    /// <exception cref="SecretException">One of them can't be read now.</exception>
    public static Task<Dictionary<string, string>> ReadAsync(
        ManifestSystem manifests,
        StoredShare share,
        StoredAssignment stored,
        CancellationToken cancellationToken
    ) =>
        ReadAsync(
            manifests,
            stored.Spec,
            stored.Assignment.Service,
            owner => new Document(share.Manifests[DeanShare.ManifestKeyOf(stored.Assignment, owner)].Memory).Manifest,
            cancellationToken
        );

    /// <summary>The same for an instance that is in no share.</summary>
    /// <param name="reader">The full name of its service.</param>
    /// <param name="manifestOf">The verified manifest of a service.</param>
    public static async Task<Dictionary<string, string>> ReadAsync(
        ManifestSystem manifests,
        InstanceSpec spec,
        string reader,
        Func<string, Manifest?> manifestOf,
        CancellationToken cancellationToken
    )
    {
        var secrets = new Dictionary<string, string>();
        var names = spec.Secrets.Select(secret => (Text: secret.Name, Parsed: SecretName.Of(secret.Name, reader)));
        foreach (var owned in names.GroupBy(name => name.Parsed.Owner))
        {
            var manifest = manifestOf(owned.Key)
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
