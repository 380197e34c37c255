using Crux.Contracts.Files;
using Crux.Contracts.Info;
using Crux.Documents;
using Crux.Hordes.Peers;
using Crux.Intent;
using Crux.Intent.Hordes;
using Crux.Intent.Muster;
using Crux.Intent.Snapshots;
using Crux.Node.Systems;
using Crux.Placement.Commands;
using Crux.Placement.Muster;
using Crux.Plumbing;
using Crux.Store;
using Google.Protobuf;

namespace Crux.Hordes.Hosting;

/// <summary>Checks a signed change of the hordes, and writes it to group info together with its audit entry.</summary>
internal sealed class HordeWriter(NodeContext node, IGroupInfo info, HordeMirror mirror, Invitations invitations)
{
    /// <summary>A further one is refused. The second limit counts a horde's operators, and its present and former peers.</summary>
    private const int MaxHordes = 4_096,
        MaxOfAKind = 64;

    private const int MaxAttempts = 32,
        MaxWrites = 100,
        MaxNamed = 20;

    private readonly HordeAuditStore _audit = new(node, info);

    public async Task<HordeOutcome> ChangeAsync(HordeChange change, CancellationToken cancellationToken)
    {
        var document = HordeDocument.Read(new() { Value = change.Document })
            ?? throw CallFault.Refused("The record is malformed. Compare 'crux --version' with 'fulcrum --version'.");
        var (record, accepted) = (document.Record, default(PeerContacts));
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            var (hordes, lists) = (
                await mirror.SyncAsync(cancellationToken),
                await info.GetAsync(IntentKeys.ListsLock, cancellationToken)
            );
            if (
                (FindProblem(hordes, document) ?? await FindObstacleAsync(hordes, record, cancellationToken)) is
                { } problem
            )
                throw CallFault.Refused($"Nothing was changed: {problem}.");
            var audit = await _audit.PrepareAsync(
                _audit.ActionOf(record.Horde, document.Signer, HordeFormat.Describe(record)),
                AuditTrail.Settings,
                cancellationToken
            );
            List<InfoWrite> writes =
            [
                new(HordeKeys.Of(record), record.Delete ? null : change.Document.ToByteArray()),
                new(HordeKeys.Lock, []),
                new(IntentKeys.ListsLock, []),
                .. audit.Writes,
            ];
            if (change.Invitation is not null && record.Peering is not null)
                writes.Add(
                    new(
                        HordeKeys.ContactsOf(record),
                        (
                            accepted ??= await invitations.AcceptAsync(record, change.Invitation, cancellationToken)
                        ).ToByteArray()
                    )
                );
            InfoCondition[] unchanged =
            [
                new(HordeKeys.Lock, hordes.Book.RevisionOf(HordeKeys.Lock)),
                new(IntentKeys.ListsLock, lists?.Revision ?? 0),
                .. audit.Conditions,
            ];
            if ((await info.CommitAsync(new(unchanged, writes), cancellationToken)).Succeeded)
                return await FinishAsync(record, cancellationToken);
        }
        throw CallFault.Refused("Hordes or lists kept changing, so nothing was written. Try again.");
    }

    private async Task<HordeOutcome> FinishAsync(HordeRecord record, CancellationToken cancellationToken)
    {
        foreach (
            var deletes in (
                record is { Settings: not null, Delete: true }
                    ? await ListCleanupAsync(record.Horde, cancellationToken)
                    : []
            ).Chunk(MaxWrites)
        )
            await info.CommitAsync(
                new([new(HordeKeys.Of(record), 0)], [.. deletes, new(HordeKeys.Lock, [])]),
                cancellationToken
            );
        var hordes = await mirror.SyncAsync(cancellationToken);
        return new()
        {
            Warnings =
            {
                record is { Settings: not null, Delete: false }
                    ? HordeDeskService.WarningsOf(hordes, record.Horde, node.View.Current)
                    : [],
            },
            Invitation = record.Peering is { ExpiresUnixMs: > 0 }
                ? await invitations.DescribeAsync(record, cancellationToken)
                : null,
        };
    }

    private string? FindProblem(HordeAuthority hordes, HordeDocument document)
    {
        var (record, book) = (document.Record, hordes.Book);
        var old = book.Find(record);
        if (!hordes.Accepts(document) || (old is not null && !hordes.MaySign(document.Signer, old.Record)))
            return "this needs an operator of the flock with the role trust. An admin of a horde can change only its peers, and its operators below admin";
        if (record.BaseRevision != (old?.Entry.Revision ?? 0))
            return "another operator changed this at the same time. Try again";
        return record switch
        {
            { Node: not null } => null,
            _ when record.Horde == node.Facts.Group || record.Peering?.Name == node.Facts.Group =>
                $"'{node.Facts.Group}' is the name of the flock's own group. Choose another",
            { Settings: not null } => old is null && book.Hordes.Count >= MaxHordes
                ? $"a flock has at most {MaxHordes} hordes"
                : null,
            _ when record.Horde != HordeKeys.AllHordes && !book.Hordes.ContainsKey(record.Horde) => hordes.FindProblem(
                record.Horde
            ),
            _ when old is null
                    && book.ByHorde[record.Horde].Count(it => it.Record.KindCase == record.KindCase) >= MaxOfAKind =>
                $"a horde has at most {MaxOfAKind} operators, and as many names of peers",
            _ when record.Peering?.Name == record.Horde =>
                "a peer can't have the horde's own name. Choose another, such as its site",
            { Peering: { } next }
                when book.Peers[record.Horde]
                    .Any(it => it.Peering.Name == next.Name && it.Peering.Id != next.Id && hordes.IsActive(it)) =>
                $"there is a peer '{next.Name}'. Choose another name, or run 'crux horde peer remove {next.Name}'",
            // Otherwise an admin could make the audit trail show another's name.
            { Grant: { } grant, Delete: false }
                when node.Operators.Roster.Operators.Any(it => it.Name == grant.Name && it.Key.ToString() != grant.Key)
                    || book.OperatorsOf(record.Horde)
                        .Any(it => it.Record.Grant.Name == grant.Name && it.Record.Grant.Key != grant.Key) =>
                $"there is an operator '{grant.Name}' with another key. Remove it first, or choose another name",
            { Grant: { } grant, Delete: false }
                when book.Grants[grant.Key].Any(it => it.Record.Grant.Name != grant.Name) =>
                "this key is an operator under another name. Use that name",
            _ => null,
        };
    }

    // A new horde must not inherit what has its name, and a deleted one must leave nothing running.
    private async Task<string?> FindObstacleAsync(
        HordeAuthority hordes,
        HordeRecord record,
        CancellationToken cancellationToken
    )
    {
        var (horde, exists) = (record.Horde, hordes.Book.Hordes.ContainsKey(record.Horde));
        if (record.Settings is null || (exists && !record.Delete))
            return null;
        var left = exists ? [] : await ListCleanupAsync(horde, cancellationToken);
        if (!record.Delete)
            return left is [var first, ..]
                ? $"the store has keys that would become this horde's, such as {first.Key}. Choose another name, or delete them all with 'crux horde delete {horde}'"
                : null;
        if (!exists && left.Count == 0)
            return hordes.FindProblem(horde);
        var lists = IntentSnapshot
            .Of(await info.ListAsync(IntentKeys.Lists + HordeNames.Qualify(horde, ""), cancellationToken))
            .Lists.Values;
        var volumes = IntentSnapshot
            .Of(await info.ListAsync(IntentKeys.Volumes + HordeNames.Qualify(horde, ""), cancellationToken))
            .Volumes.Keys;
        string[] held =
        [
            .. lists.Select(list =>
                $"the list '{HordeNames.LocalOf(list.Name)}', which runs {string.Join(", ", list.Services.Take(MaxNamed).Select(it => HordeNames.LocalOf(it.Name)))}"
            ),
            .. volumes.Select(id => $"the volume {HordeNames.LocalOf(id)}"),
            .. hordes.Book.Peers[horde].Where(hordes.IsActive).Select(peer => $"the peer '{peer.Peering.Name}'"),
        ];
        return held.Length == 0
            ? null
            : $"the horde '{horde}' still has {string.Join("; ", held.Take(MaxNamed))}. Remove that first: see 'crux delete', 'crux volume rm' and 'crux horde peer remove'";
    }

    private async Task<List<InfoWrite>> ListCleanupAsync(string horde, CancellationToken cancellationToken)
    {
        var names = HordeNames.Qualify(horde, "");
        string[] prefixes =
        [
            $"{HordeKeys.Prefix}operators/{horde}/",
            $"{HordeKeys.Prefix}peers/{horde}/",
            $"{HordeKeys.Contacts}{horde}/",
            $"{IntentKeys.Muster}{horde}/",
            $"{RecordRemoval.RulePrefix}{horde}/",
            ManifestKeys.Current + names,
            ManifestKeys.History + names,
            ManifestKeys.Secrets + names,
            IntentKeys.Jobs + names,
            $"apps/{names}",
            IntentKeys.Mounts + names,
        ];
        var entries = (await Task.WhenAll(prefixes.Select(prefix => info.ListAsync(prefix, cancellationToken))))
            .SelectMany(listing => listing.Entries)
            .ToList();
        var files = entries
            .Select(StoredRecord.Read)
            .OfType<StoredRecord>()
            .SelectMany(it => MusterRules.FilesOf(it.Record))
            .Distinct();
        return
        [
            .. entries.Select(entry => new InfoWrite(entry.Key, null)),
            .. files.Select(sum => ReleasedFiles.Release(sum, node.Clock.Time.GetUtcNow())),
        ];
    }
}
