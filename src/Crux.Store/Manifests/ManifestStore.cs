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
        if (!Manifest.TryRead(change.Document.Memory, out var manifest))
            throw Refused("it is malformed");
        var app = manifest.App;
        if (
            manifest.FindProblem(
                app,
                node.Facts.FlockId,
                await node.Operators.RolesAboutAsync(app, cancellationToken)
            ) is
            { } problem
        )
            throw Refused($"{problem}. See 'crux operator list'");
        if (!change.Force)
            await DemandReadersKeptAsync(manifest, cancellationToken);
        var (history, secrets) = await ListAsync(app, cancellationToken);
        var (raw, historyKey) = (manifest.Raw.ToArray(), $"{ManifestKeys.HistoryOf(app)}{manifest.Version:D10}");
        List<InfoWrite> writes = [new(ManifestKeys.Current + app, raw), new(historyKey, raw)];
        foreach (var secret in change.Secrets)
        {
            var reference = SecretCodec.ReferenceOf(secret);
            if (!manifest.Secrets.Values.Contains(reference) || SecretCodec.Open(app, reference, secret) is null)
                throw Refused("its new secret does not belong to it");
            writes.Add(new(ManifestKeys.SecretsOf(app) + reference, secret.Envelope.ToByteArray()));
        }
        if (change.Secrets.Count > 0)
            await holder.DepositAsync(
                new SecretKeys { Keys = { change.Secrets.Select(secret => secret.Key) } },
                cancellationToken
            );
        var earlier = history
            .Where(entry => string.CompareOrdinal(entry.Key, historyKey) < 0)
            .TakeLast(ManifestRules.KeptVersions - 1)
            .ToList();
        var used = earlier
            .SelectMany(entry => Manifest.TryRead(entry.Value, out var old) ? old.Secrets.Values : [])
            .Concat(manifest.Secrets.Values)
            .ToHashSet();
        if (secrets.Any(entry => !used.Contains(entry.Key[ManifestKeys.SecretsOf(app).Length..])))
            used.UnionWith(
                (await Task.WhenAll(SecretUses.Select(read => read(cancellationToken)))).SelectMany(references =>
                    references
                )
            );
        var kept = used.Select(reference => ManifestKeys.SecretsOf(app) + reference)
            .Concat(earlier.Select(entry => entry.Key))
            .Append(historyKey);
        writes.AddRange(
            history
                .Concat(secrets)
                .Select(entry => entry.Key)
                .Except(kept)
                .Take(MaxDeletes - change.Secrets.Count)
                .Select(key => new InfoWrite(key, null))
        );
        var outcome = await info.CommitAsync(
            new([new(ManifestKeys.Current + app, change.BaseRevision)], writes),
            cancellationToken
        );
        return new ManifestOutcome { Succeeded = outcome.Succeeded, Revision = outcome.Revision };
    }

    /// <summary>Deletes a manifest with its history and secrets. Does not succeed if there is none.</summary>
    public async Task<ManifestOutcome> DeleteAsync(string app, CancellationToken cancellationToken)
    {
        if (!NameRules.Holds(app))
            throw Refused($"its name needs {NameRules.InWords}");
        var result = new ManifestOutcome();
        while (true)
        {
            var current = await info.GetAsync(ManifestKeys.Current + app, cancellationToken);
            var (history, secrets) = await ListAsync(app, cancellationToken);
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
                new([new(ManifestKeys.Current + app, current?.Revision ?? 0)], deletes),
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

    private async Task<(IReadOnlyList<InfoEntry> History, IReadOnlyList<InfoEntry> Secrets)> ListAsync(
        string app,
        CancellationToken cancellationToken
    ) =>
        (
            (await info.ListAsync(ManifestKeys.HistoryOf(app), cancellationToken)).Entries,
            (await info.ListAsync(ManifestKeys.SecretsOf(app), cancellationToken)).Entries
        );
}
