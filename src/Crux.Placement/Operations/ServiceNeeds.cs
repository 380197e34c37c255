using Crux.Contracts.Files;
using Crux.Intent.Lists;
using Crux.Pastiche;
using Crux.Placement.History;
using Crux.Placement.Muster;
using Crux.Store.Manifests;

namespace Crux.Placement.Operations;

/// <summary>Keeps the secrets and the archives of the versions that run, may soon run, or are the way back, and those of the lists' revisions.</summary>
internal static class ServiceNeeds
{
    public static void Register(
        RevisionStore revisions,
        IPastiche pastiche,
        ManifestSystem manifests,
        IntentReader reader
    )
    {
        manifests.KeepSecrets(async token =>
            (await ListVersionsAsync(reader, token))
                .SelectMany(service => service.Sources.Manifests)
                .SelectMany(it => it.Secrets.Values)
        );

        manifests.KeepSecrets(revisions.ListSecretsAsync);

        manifests.FindReaders = async (owner, token) =>
            from service in (await reader.ReadCatalogAsync(token)).Stored
            where
                service.Requested.SecretOwners.Contains(owner)
                || service.Effective?.SecretOwners.Contains(owner) == true
            select service.Name;

        // A list names its archives itself, so it still runs if a muster record was removed while it was being applied.
        pastiche.Retention.KeepInFlock(async token =>
            from service in await ListVersionsAsync(reader, token)
            from sum in service.Checksums
            where Checksum.TryParse(sum, out _, out _)
            select new FileReference(Checksum.Parse(sum), $"{service.Instance} of the list '{service.List}'")
        );
        pastiche.Retention.KeepInFlock(async token =>
            from file in await revisions.ListFilesAsync(prefix: "", token)
            where Checksum.TryParse(file.Checksum, out _, out _)
            select new FileReference(Checksum.Parse(file.Checksum), $"revision {file.Number} of the list '{file.List}'")
        );
    }

    /// <summary>The instances that run, may soon run, or are the way back.</summary>
    public static async Task<List<InstanceUse>> ListUsesAsync(IntentReader reader, CancellationToken cancellationToken)
    {
        var services = (await reader.ReadCatalogAsync(cancellationToken)).Stored.ToList();
        return
        [
            .. services
                .Select(it => it.Effective)
                .OfType<ListedService>()
                .Concat(services.Where(it => it.HasRequest).Select(it => it.Requested))
                .Select(service => new InstanceUse(service.Instance, $"the list '{service.List}'")),
            .. services
                .Select(it => it.Previous)
                .OfType<ListedService>()
                .Select(service => new InstanceUse(service.Instance, $"'crux update revert {service.Name}'")),
        ];
    }

    private static async Task<IEnumerable<ListedService>> ListVersionsAsync(
        IntentReader reader,
        CancellationToken cancellationToken
    ) =>
        (await reader.ReadCatalogAsync(cancellationToken)).Stored.SelectMany(service =>
            service.HasRequest || service.Requested.OwnFiles.Any()
                ? service.Runnable.Append(service.Requested)
                : service.Runnable
        );
}
