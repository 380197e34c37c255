using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Node.Systems;
using Crux.Pastiche;
using Crux.Store.Manifests;

namespace Crux.Placement.Operations;

/// <summary>Keeps the secrets and the archives of the versions that run, may soon run, or are the way back.</summary>
internal static class ServiceNeeds
{
    public static void Register(NodeContext node)
    {
        node.Get<ManifestSystem>().KeepSecrets(async token =>
            (await ListVersionsAsync(node, token)).SelectMany(service => service.Sources.Manifest?.Manifest?.Secrets.Values ?? []));

        // A list names its archives itself, so it still runs if a muster record was removed while it was being applied.
        node.Get<IPastiche>().Retention.KeepInFlock(async token =>
            from service in await ListVersionsAsync(node, token)
            from sum in service.Checksums
            where Checksum.TryParse(sum, out _, out _)
            select new FileReference(Checksum.Parse(sum), $"{service.Instance} of the list '{service.List}'"));
    }

    private static async Task<IEnumerable<ListedService>> ListVersionsAsync(NodeContext node, CancellationToken cancellationToken) =>
        new Catalog(await new IntentWriter(node).ReadAsync(cancellationToken), Signatures.Of(node)).Stored
            .SelectMany(service => service.HasRequest || service.Requested.OwnFiles.Any() ? service.Runnable.Append(service.Requested) : service.Runnable);
}
