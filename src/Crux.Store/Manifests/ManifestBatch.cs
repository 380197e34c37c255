using Crux.Contracts.Info;
using Crux.Documents;
using Crux.Store.Secrets;
using Crux.Store.Wire;
using Grpc.Core;

namespace Crux.Store.Manifests;

/// <summary>New manifests of several applications, which another system commits in one transaction with its own writes.</summary>
/// <remarks>
/// Secrets may exceed any transaction, so they are staged before it. A staged secret has no effect until a manifest names it.
/// The caller reads <see cref="ManifestKeys.Lock"/> before <see cref="StageAsync"/>, and commits only if that is unchanged.
/// </remarks>
public sealed class ManifestBatch
{
    private readonly ManifestStore _store;
    private readonly IGroupInfo _info;
    private readonly IReadOnlyList<ManifestChange> _changes;

    internal ManifestBatch(
        ManifestStore store,
        IGroupInfo info,
        IReadOnlyList<ManifestChange> changes,
        IReadOnlyList<Manifest> manifests
    )
    {
        _store = store;
        _info = info;
        _changes = changes;
        Manifests = manifests;
    }

    /// <summary>Their signatures are checked.</summary>
    public IReadOnlyList<Manifest> Manifests { get; }

    /// <summary>For each application, the revision of the manifest from which the new one was made.</summary>
    public IEnumerable<KeyValuePair<string, long>> BaseRevisions =>
        Manifests.Zip(_changes, (manifest, change) => KeyValuePair.Create(manifest.App, change.BaseRevision));

    /// <summary>The writes that put the manifests into effect.</summary>
    public IReadOnlyList<InfoWrite> Writes =>
        Manifests.Count == 0
            ? []
            :
            [
                .. Manifests.Select(manifest => new InfoWrite(
                    ManifestKeys.Current + manifest.App,
                    manifest.Raw.ToArray()
                )),
                new(ManifestKeys.Lock, []),
            ];

    /// <summary>Stores the new secrets that are not there yet.</summary>
    /// <exception cref="RpcException">A manifest names an earlier secret that has been deleted, or the store is full.</exception>
    public async Task StageAsync(CancellationToken cancellationToken)
    {
        var all = await StoredManifests.ReadAsync(_info, Manifests.Select(it => it.App), cancellationToken);
        List<InfoWrite> writes = [];
        foreach (var (manifest, change, stored) in Manifests.Zip(_changes, all))
        {
            var present = stored.References.ToHashSet();
            DemandNoneDeleted(manifest, [.. present, .. change.Secrets.Select(SecretCodec.ReferenceOf)], stored);
            var lacking = change.Secrets.ExceptBy(present, SecretCodec.ReferenceOf);
            writes.AddRange(lacking.Select(secret => ManifestStore.WriteOf(manifest.App, secret)));
            writes.AddRange(stored.MissingHistory);
        }
        await _store.DepositAsync([.. _changes.SelectMany(change => change.Secrets)], cancellationToken);
        foreach (var chunk in InfoChunks.Of(writes))
            await _info.CommitAsync(new([], chunk), cancellationToken);
    }

    /// <summary>Completes the histories of these applications, and deletes what nothing needs, such as the secrets of an interrupted apply.</summary>
    /// <remarks>It is safe at any time, and never throws for a fault of the store.</remarks>
    public Task TidyAsync(CancellationToken cancellationToken) =>
        new ManifestSweep(_store, _info).RunAsync(
            [.. Manifests.Select(it => it.App)],
            findUnlisted: null,
            cancellationToken
        );

    private static void DemandNoneDeleted(Manifest manifest, HashSet<string> available, StoredManifests stored)
    {
        // A secret that the present manifest lacks already is not the fault of this change.
        available.UnionWith(stored.Manifest?.Secrets.Values ?? []);
        if (manifest.Secrets.FirstOrDefault(secret => !available.Contains(secret.Value)).Key is { } key)
        {
            throw new SecretException(
                $"The earlier value of the secret {key} of {manifest.App} was deleted, so nothing was changed. "
                    + $"Set it with 'crux secret set {manifest.App} {key}', and add --keep-secrets. "
                    + "If it is a shipped file, apply that version of the project instead."
            );
        }
    }
}
