using Crux.Contracts.Info;
using Crux.Intent;
using Crux.Intent.Hordes;
using Crux.Intent.Muster;
using Crux.Intent.Snapshots;
using Crux.Machines.Flock.Authority;
using Crux.Node.Systems;
using Crux.Pastiche;
using Crux.Pastiche.Hosting;
using Crux.Store;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Placement.Muster;

/// <summary>The muster records in group info.</summary>
/// <remarks>Thread-safe. Failures are <see cref="RpcException"/>s with a message for the operator.</remarks>
public sealed class MusterStore(IGroupInfo info, PasticheSystem pastiche, NodeContext node)
{
    /// <summary>Records that wait for approval. Another is refused, so that an S3 key can't fill group info.</summary>
    private const int MaxUnapproved = 200;

    /// <summary>Rounds of reading and compare-and-set. The round after a lost race or a lost answer finds the record.</summary>
    private const int MaxAttempts = 3;

    /// <summary>The records that match, by horde and api, newest version first. An empty filter matches everything.</summary>
    public async Task<List<StoredRecord>> ListAsync(
        string horde,
        string api,
        InstanceName? instance,
        CancellationToken cancellationToken
    )
    {
        horde = horde.Length > 0 ? horde : node.Facts.Group;
        api = api.Length > 0 ? api : instance?.Api ?? "";
        var found = await ReadAsync(api.Length > 0 ? $"{horde}/{api}/{instance}" : $"{horde}/", cancellationToken);
        return
        [
            .. found
                .Where(it => instance is null || it.Record.Instance == instance.ToString())
                .OrderBy(it => it.Name.Api, StringComparer.Ordinal)
                .ThenByDescending(it => it.Name),
        ];
    }

    public async Task<IEnumerable<FileReference>> ListReferencesAsync(CancellationToken cancellationToken) =>
        (await ReadAsync("", cancellationToken)).SelectMany(it =>
            MusterRules.FilesOf(it.Record).Select(sum => new FileReference(sum, $"the published version {it.Name}"))
        );

    /// <summary>The reverted builds of the record's api.</summary>
    public async Task<RevertRecord> ReadRevertsAsync(MusterRecord record, CancellationToken cancellationToken)
    {
        var service = ServiceNames.ApiOf(FullNameOf(record));
        // In this order, because proctor replaces the first with the second when the service is deleted.
        var entry = await info.GetAsync(IntentKeys.Rollouts + service, cancellationToken)
            ?? await info.GetAsync(IntentKeys.Reverts + service, cancellationToken);
        return IntentSnapshot.Of(new InfoListing(entry is null ? [] : [entry], Revision: 0)).RevertsOf(service);
    }

    public MusterEntry Describe(StoredRecord stored) =>
        new()
        {
            Document = ByteString.CopyFrom(stored.Entry.Value.Span),
            Publisher = MusterRules.TryReadDelegation(stored.Record, out _, out var delegation)
                ? $"s3:{delegation.Name}"
                : node.Operators.NameOf(stored.Document.Signer),
            Problem = ProblemOf(stored) ?? "",
        };

    public string? ProblemOf(StoredRecord stored) =>
        MusterRules.FindProblem(stored.Document, stored.Record, node.Facts.FlockId, PublishersOf(stored.Record));

    /// <summary>Refuses a record that could not be stored now, before its archive is. Returns what is stored under its name.</summary>
    public async Task<InfoEntry?> DemandPlaceAsync(MusterRecord record, CancellationToken cancellationToken)
    {
        var entry = await info.GetAsync(StoredRecord.KeyOf(record), cancellationToken);
        if (
            StoredRecord.Read(entry) is { } existing
            && MusterRules.FindConflict(existing.Record, record) is { } conflict
        )
            throw Refused(conflict);
        if (
            entry is null
            && MusterRules.NeedsApproval(record)
            && (await ReadAsync("", cancellationToken)).Count(it => MusterRules.NeedsApproval(it.Record))
                >= MaxUnapproved
        )
            throw Refused(
                $"{MaxUnapproved} versions wait for approval, which is the limit. See 'crux muster approve' and 'crux muster rm'."
            );
        return entry;
    }

    /// <summary>Stores a signed record. It is not created if the same program is published under its name already.</summary>
    public async Task<(MusterRecord Record, bool IsCreated)> PublishAsync(
        ReadOnlyMemory<byte> raw,
        CancellationToken cancellationToken
    )
    {
        var record = await CheckAsync(raw, cancellationToken);
        var key = StoredRecord.KeyOf(record);
        for (var attempt = 1; attempt <= MaxAttempts; attempt++)
        {
            var stored = await DemandPlaceAsync(record, cancellationToken);
            if (StoredRecord.Read(stored) is { } existing && !IsBetterSigned(record, existing))
                return (record, existing.Entry.Value.Span.SequenceEqual(raw.Span));
            try
            {
                if (
                    (
                        await info.CommitAsync(
                            new InfoTransaction(
                                [new InfoCondition(key, stored?.Revision ?? 0)],
                                [new InfoWrite(key, raw.ToArray())]
                            ),
                            cancellationToken
                        )
                    ).Succeeded
                )
                    return (record, true);
            }
            catch (GroupInfoException problem) when (problem.Fault == InfoFault.Indeterminate && attempt < MaxAttempts)
            {
                // The next read shows whether the write happened.
            }
        }
        throw Refused($"The record of {record.Instance} kept changing while it was written. Try again.");
    }

    /// <summary>What <see cref="PublishAsync"/> would commit now, for a record that has passed <see cref="CheckAsync"/>.</summary>
    public async Task<InfoTransaction> PlanAsync(MusterRecord record, byte[] raw, CancellationToken cancellationToken)
    {
        var key = StoredRecord.KeyOf(record);
        var stored = await DemandPlaceAsync(record, cancellationToken);
        var isPublished = StoredRecord.Read(stored) is { } existing && !IsBetterSigned(record, existing);
        return new InfoTransaction(
            [new InfoCondition(key, stored?.Revision ?? 0)],
            isPublished ? [] : [new InfoWrite(key, raw)]
        );
    }

    public string FullNameOf(MusterRecord record) =>
        HordeNames.Qualify(MusterRules.HordeOf(record, node.Facts.FlockId), record.Instance);

    private HordeAuthority Hordes =>
        (node.Operators.Hordes as IHordeRecords)?.Current
        ?? new(HordeBook.Empty, node.Facts.FlockId, node.Operators.RoleOf);

    private Func<Id128, OperatorRole> PublishersOf(MusterRecord record) =>
        record.Horde == node.Facts.Group ? node.Operators.RoleOf : Hordes.RolesIn(record.Horde, HordeRights.Publish);

    private static RpcException Refused(string message) => new(new Status(StatusCode.FailedPrecondition, message));

    // A valid signature replaces one that is not valid any more, and an operator's own replaces that of an S3 key.
    private bool IsBetterSigned(MusterRecord record, StoredRecord existing) =>
        !MusterRules.NeedsApproval(record)
        && (ProblemOf(existing) is not null || (record.Delegation.IsEmpty && !existing.Record.Delegation.IsEmpty));

    private async Task<IEnumerable<StoredRecord>> ReadAsync(string below, CancellationToken cancellationToken) =>
        (await info.ListAsync(StoredRecord.Prefix + below, cancellationToken))
            .Entries.Select(StoredRecord.Read)
            .OfType<StoredRecord>();

    /// <summary>Reads a signed record, and refuses it unless its signer may publish it and its files are in the flock.</summary>
    public async Task<MusterRecord> CheckAsync(ReadOnlyMemory<byte> raw, CancellationToken cancellationToken)
    {
        if (!MusterRules.TryRead(raw, out var document, out var record))
            throw new RpcException(
                new Status(
                    StatusCode.InvalidArgument,
                    "The published record is malformed or too large. Compare 'crux --version' with 'fulcrum --version'."
                )
            );
        if (MusterRules.FindSignatureProblem(document, record, node.Facts.FlockId, PublishersOf(record)) is { } problem)
            throw new RpcException(
                new Status(
                    StatusCode.PermissionDenied,
                    $"{record.Instance} was not published: {problem}. See 'crux operator list'."
                )
            );
        if (record.Horde != node.Facts.Group && !Hordes.Book.Hordes.ContainsKey(record.Horde))
            throw Refused($"There is no horde '{record.Horde}'. See 'crux horde list'.");
        if (!NameRules.Holds(FullNameOf(record)))
            throw Refused(
                $"{record.Instance} was not published: with its horde, the name is longer than {NameRules.MaxLength} characters."
            );
        var held = (await pastiche.ListAsync([.. MusterRules.FilesOf(record)], cancellationToken)).Files.Select(file =>
            file.Checksum
        );
        if (record.Files.Prepend(record.Checksum).Except(held).FirstOrDefault() is { } missing)
            throw Refused(
                $"{record.Instance} was not published: no reachable node holds {missing}. Run 'crux publish' again."
            );
        return record;
    }
}
