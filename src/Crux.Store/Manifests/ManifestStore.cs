using Crux.Contracts.Info;
using Crux.Documents;
using Crux.Node.Systems;
using Crux.Store.Secrets;
using Crux.Store.Wire;

namespace Crux.Store.Manifests;

/// <summary>Writes manifests to group info, and deletes the versions and secrets that drop out of their history.</summary>
internal sealed class ManifestStore(NodeContext node, IGroupInfo info, KeyHolderDriver holder)
{
    /// <summary>Deletes in one transaction, within etcd's default limit. The next transaction deletes the rest.</summary>
    private const int MaxDeletes = 100;

    public List<Func<CancellationToken, Task<IEnumerable<string>>>> SecretUses { get; } = [];

    public Func<string, CancellationToken, Task<IEnumerable<string>>> FindReaders { get; set; } =
        (_, _) => Task.FromResult(Enumerable.Empty<string>());

    /// <summary>Does not succeed if the manifest has changed since the operator read it.</summary>
    public async Task<ManifestOutcome> CommitAsync(ManifestChange change, CancellationToken cancellationToken)
    {
        var manifest = await CheckAsync(change, cancellationToken);
        var stored = await StoredManifests.ReadAsync(info, manifest.App, cancellationToken);
        await DepositAsync(change.Secrets, cancellationToken);
        var raw = manifest.Raw.ToArray();
        var surplus = await FindSurplusAsync([(stored, manifest)], unlisted: null, cancellationToken);
        InfoWrite[] writes =
        [
            new(ManifestKeys.Current + manifest.App, raw),
            new(StoredManifests.HistoryKeyOf(manifest), raw),
            new(ManifestKeys.Lock, []),
            .. stored.MissingHistory,
            .. change.Secrets.Select(secret => WriteOf(manifest.App, secret)),
            .. surplus.Take(MaxDeletes - change.Secrets.Count),
        ];
        var outcome = await info.CommitAsync(
            new([new(ManifestKeys.Current + manifest.App, change.BaseRevision)], [.. writes.DistinctBy(it => it.Key)]),
            cancellationToken
        );
        return new ManifestOutcome { Succeeded = outcome.Succeeded, Revision = outcome.Revision };
    }

    /// <summary>The change's manifest, once its signature and its new secrets are checked.</summary>
    public async Task<Manifest> CheckAsync(ManifestChange change, CancellationToken cancellationToken)
    {
        if (!Manifest.TryRead(change.Document.Memory, out var manifest))
            throw Refused("it is malformed");
        var app = manifest.App;
        var roles = await node.Operators.RolesAboutAsync(app, cancellationToken);
        if (manifest.FindProblem(app, node.Facts.FlockId, roles) is { } problem)
            throw Refused($"{problem}. See 'crux operator list'");
        if (!change.Force)
            await DemandReadersKeptAsync(manifest, cancellationToken);
        foreach (var secret in change.Secrets)
        {
            var reference = SecretCodec.ReferenceOf(secret);
            if (!manifest.Secrets.Values.Contains(reference) || SecretCodec.Open(app, reference, secret) is null)
                throw Refused("its new secret does not belong to it");
        }
        return manifest;
    }

    public async Task<ManifestBatch> CheckAsync(
        IReadOnlyList<ManifestChange> changes,
        CancellationToken cancellationToken
    )
    {
        List<Manifest> manifests = [];
        foreach (var change in changes)
            manifests.Add(await CheckAsync(change, cancellationToken));
        return manifests.DistinctBy(manifest => manifest.App).Count() == manifests.Count
            ? new ManifestBatch(this, info, changes, manifests)
            : throw Refused("the request has two for one application");
    }

    public static InfoWrite WriteOf(string app, OpenSecret secret) =>
        new(ManifestKeys.SecretsOf(app) + SecretCodec.ReferenceOf(secret), secret.Envelope.ToByteArray());

    /// <summary>Gives the keys of new secrets to the voters. That must come before a manifest names them.</summary>
    public async Task DepositAsync(IReadOnlyCollection<OpenSecret> secrets, CancellationToken cancellationToken)
    {
        if (secrets.Count > 0)
            await holder.DepositAsync(new() { Keys = { secrets.Select(secret => secret.Key) } }, cancellationToken);
    }

    /// <summary>The deletes of old versions, and of the secrets that neither a kept version nor anything else needs.</summary>
    /// <param name="unlisted">The applications that no list runs any more.</param>
    public async Task<List<InfoWrite>> FindSurplusAsync(
        IEnumerable<(StoredManifests Stored, Manifest? Newest)> apps,
        IReadOnlySet<string>? unlisted,
        CancellationToken cancellationToken
    )
    {
        List<string> keys = [];
        HashSet<string>? needed = null;
        foreach (var (stored, newest) in apps)
        {
            var (versions, secrets) = stored.FindSurplus(newest, unlisted?.Contains(stored.App) == true);
            keys.AddRange(versions);
            if (secrets.Count == 0)
                continue;
            needed ??=
            [
                .. (await Task.WhenAll(SecretUses.Select(read => read(cancellationToken)))).SelectMany(it => it),
            ];
            keys.AddRange(
                secrets.Where(it => !needed.Contains(it)).Select(it => ManifestKeys.SecretsOf(stored.App) + it)
            );
        }
        return keys.ConvertAll(key => new InfoWrite(key, null));
    }

    /// <summary>Deletes a manifest with its history and secrets. Does not succeed if there is none.</summary>
    public async Task<ManifestOutcome> DeleteAsync(string app, CancellationToken cancellationToken)
    {
        if (!NameRules.Holds(app))
            throw Refused($"its name needs {NameRules.InWords}");
        var result = new ManifestOutcome();
        while (true)
        {
            var (_, current, history, secrets) = await StoredManifests.ReadAsync(info, app, cancellationToken);
            List<InfoWrite> deletes =
            [
                .. history
                    .Concat(secrets)
                    .Prepend(current)
                    .OfType<InfoEntry>()
                    .Take(MaxDeletes)
                    .Select(entry => new InfoWrite(entry.Key, null)),
            ];
            // A manifest that was set after the first delete stays.
            if (deletes.Count == 0 || (result.Succeeded && current is not null))
                return result;
            var outcome = await info.CommitAsync(
                new(
                    [new(ManifestKeys.Current + app, current?.Revision ?? 0)],
                    [.. deletes, new(ManifestKeys.Lock, [])]
                ),
                cancellationToken
            );
            (result.Succeeded, result.Revision) = (result.Succeeded || outcome.Succeeded, outcome.Revision);
        }
    }

    private static GroupInfoException Refused(string why) => new(InfoFault.Refused, $"The manifest is refused: {why}.");

    private async Task DemandReadersKeptAsync(Manifest next, CancellationToken cancellationToken)
    {
        var entry = await info.GetAsync(ManifestKeys.Current + next.App, cancellationToken);
        if (
            entry is null
            || !Manifest.TryRead(entry.Value, out var present)
            || present.AllowedServices.All(next.IsSharedWith)
        )
            return;
        var withdrawn = present.AllowedServices.Where(service => !next.IsSharedWith(service));
        if (withdrawn.Intersect(await FindReaders(next.App, cancellationToken)).FirstOrDefault() is not { } reader)
            return;
        var (owner, name) = (HordeNames.LocalOf(next.App), HordeNames.LocalOf(reader));
        throw Refused(
            $"{name} still reads a secret of {owner}, and could start no new instance without its permission. "
                + $"Change its list first, or run 'crux secret allow {owner} --service {name} --remove --force'"
        );
    }
}
