using Crux.Contracts.Info;
using Crux.Documents;
using Grpc.Core;

namespace Crux.Store.Manifests;

/// <summary>Completes the histories of some applications, and deletes the versions and secrets that nothing needs.</summary>
/// <remarks>It is safe at any time, and never throws for a fault of the store.</remarks>
internal sealed class ManifestSweep(ManifestStore store, IGroupInfo info)
{
    /// <summary>After so many collisions with other writers, the rest is left to the next change of these manifests.</summary>
    private const int MaxAttempts = 16;

    /// <param name="findUnlisted">Null to treat all as if a list ran them.</param>
    public async Task RunAsync(
        IReadOnlyCollection<string> apps,
        Func<CancellationToken, Task<UnlistedApps>>? findUnlisted,
        CancellationToken cancellationToken
    )
    {
        try
        {
            for (var attempt = 0; attempt < MaxAttempts && apps.Count > 0; attempt++)
            {
                if (await TryAsync(apps, findUnlisted, cancellationToken))
                    return;
            }
        }
        catch (RpcException)
        {
            // The next change of these manifests catches up.
        }
    }

    // They come before the deletes of the secrets.
    private static IEnumerable<InfoWrite> Retire(StoredManifests stored, HashSet<string> surplus)
    {
        var deleted = stored.Secrets.Count(entry => surplus.Contains(entry.Key));
        if (stored.Current is not { } current || deleted == 0)
            return [];
        if (deleted == stored.Secrets.Count && stored.HasOnlyShippedFiles)
            return stored.History.Prepend(current).Select(entry => new InfoWrite(entry.Key, null));
        // Only an operator can sign a version without those keys. The new revision fails an apply that has just found them unchanged.
        return [new(current.Key, current.Value.ToArray())];
    }

    private async Task<bool> TryAsync(
        IReadOnlyCollection<string> apps,
        Func<CancellationToken, Task<UnlistedApps>>? findUnlisted,
        CancellationToken cancellationToken
    )
    {
        var lockRevision = (await info.GetAsync(ManifestKeys.Lock, cancellationToken))?.Revision ?? 0;
        var unlisted = findUnlisted is null ? null : await findUnlisted(cancellationToken);
        var all = await StoredManifests.ReadAsync(info, apps, cancellationToken);
        // A manifest of a later release may need any of its secrets.
        var readable = all.FindAll(it => it.Current is null || it.Manifest is not null);
        var surplus = await store.FindSurplusAsync(
            readable.Select(it => (it, it.Manifest)),
            unlisted?.Names,
            cancellationToken
        );
        var keys = surplus.Select(write => write.Key).ToHashSet();
        var isUnlisted = readable.ToLookup(it => unlisted?.Names.Contains(it.App) == true);
        var writes = isUnlisted[true].SelectMany(it => Retire(it, keys)).UnionBy(surplus, write => write.Key);
        InfoCondition[] ofLists = isUnlisted.Contains(true) ? [unlisted!.Unchanged] : [];
        var histories = isUnlisted[false].SelectMany(it => it.MissingHistory);
        foreach (var chunk in InfoChunks.Of(writes).Concat(InfoChunks.Of(histories)))
        {
            // Writing the lock fails each commit that still counts on a deleted secret, also one that is on its way.
            var outcome = await info.CommitAsync(
                new([new(ManifestKeys.Lock, lockRevision), .. ofLists], [.. chunk, new(ManifestKeys.Lock, [])]),
                cancellationToken
            );
            if (!outcome.Succeeded)
                return false;
            lockRevision = outcome.Revision;
        }
        return true;
    }
}
