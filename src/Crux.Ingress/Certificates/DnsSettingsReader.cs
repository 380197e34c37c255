using Crux.Documents;
using Crux.Node.Systems;
using Crux.Store;
using Crux.Store.Manifests;

namespace Crux.Ingress.Certificates;

/// <summary>Reads the settings of the DNS provider from the manifest of <see cref="DnsChallenge.App"/>.</summary>
internal sealed class DnsSettingsReader(NodeContext node, IGroupInfo info, ManifestSystem manifests)
{
    /// <exception cref="FormatException">The manifest is not signed by a present operator, or has a setting that it must not.</exception>
    /// <exception cref="Grpc.Core.RpcException">It can't be read now.</exception>
    public async Task<DnsChallenge> ReadAsync(string provider, CancellationToken cancellationToken)
    {
        const string App = DnsChallenge.App;
        var entry = await info.GetAsync(ManifestKeys.Current + App, cancellationToken)
            ?? throw new FormatException(
                $"{provider} has no settings. Run 'crux secret set {App} NAME' for each that 'lego dnshelp -c {provider}' lists"
            );
        var roles = await node.Operators.RolesAboutAsync(App, cancellationToken);
        if (
            !Manifest.TryRead(entry.Value, out var manifest)
            || manifest.FindProblem(App, node.Facts.FlockId, roles) is not null
        )
            throw new FormatException($"no present operator has signed the settings of {App}. Set one of them again");
        return new(
            provider,
            manifest.Values,
            await manifests.ReadSecretsAsync(manifest, manifest.Secrets.Keys, cancellationToken)
        );
    }
}
