using Crux.Node.Systems;
using Crux.Pastiche;
using Crux.Store;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Placement.Muster;

/// <summary>The muster records in group info.</summary>
/// <remarks>Thread-safe. Failures are <see cref="RpcException"/>s with a message for the operator.</remarks>
internal sealed class MusterStore(IGroupInfo info, PasticheSystem pastiche, NodeContext node)
{
    private const string Prefix = "crux/muster/";

    /// <summary>Rounds of reading and compare-and-set. The round after a lost race or a lost answer finds the record.</summary>
    private const int MaxAttempts = 3;

    /// <summary>The records that match, by horde and api, newest version first. An empty filter matches everything.</summary>
    public async Task<IEnumerable<MusterEntry>> ListAsync(string horde, string api, InstanceName? instance, CancellationToken cancellationToken)
    {
        horde = horde.Length > 0 ? horde : node.Facts.Group;
        api = api.Length > 0 ? api : instance?.Api ?? "";
        var listing = await info.ListAsync(api.Length > 0 ? $"{Prefix}{horde}/{api}/{instance}" : $"{Prefix}{horde}/", cancellationToken);
        var found = new List<(InstanceName Name, MusterEntry Entry)>();
        foreach (var stored in listing.Entries)
        {
            if (!MusterRules.TryRead(stored.Value, out var document, out var record) || KeyOf(record) != stored.Key || (instance is not null && record.Instance != instance.ToString()))
                continue;
            var entry = new MusterEntry { Document = ByteString.CopyFrom(stored.Value.Span), Publisher = node.Operators.NameOf(document.Signer), Problem = ProblemOf(document) ?? "" };
            found.Add((InstanceName.Parse(record.Instance), entry));
        }
        return found.OrderBy(it => it.Name.Api, StringComparer.Ordinal).ThenByDescending(it => it.Name).Select(it => it.Entry);
    }

    /// <summary>Stores a signed record. Returns false if the same program is published under its name already.</summary>
    public async Task<bool> PublishAsync(ReadOnlyMemory<byte> raw, CancellationToken cancellationToken)
    {
        var record = await CheckAsync(raw, cancellationToken);
        var key = KeyOf(record);
        for (var attempt = 1; attempt <= MaxAttempts; attempt++)
        {
            var stored = await info.GetAsync(key, cancellationToken);
            if (stored is not null && MusterRules.TryRead(stored.Value, out var document, out var existing) && KeyOf(existing) == key)
            {
                if (MusterRules.FindConflict(existing, record) is { } conflict)
                    throw Refused(conflict);
                // If its publisher is no operator any more, the new signature replaces the old one.
                if (ProblemOf(document) is null)
                    return stored.Value.Span.SequenceEqual(raw.Span);
            }
            try
            {
                if ((await info.CommitAsync(new InfoTransaction([new InfoCondition(key, stored?.Revision ?? 0)], [new InfoWrite(key, raw.ToArray())]), cancellationToken)).Succeeded)
                    return true;
            }
            catch (GroupInfoException problem) when (problem.Fault == InfoFault.Indeterminate && attempt < MaxAttempts)
            {
                // The next read shows whether the write happened.
            }
        }
        throw Refused($"The record of {record.Instance} kept changing while it was written. Try again.");
    }

    private static string KeyOf(MusterRecord record) => $"{Prefix}{record.Horde}/{record.Api}/{record.Instance}";

    private static RpcException Refused(string message) => new(new Status(StatusCode.FailedPrecondition, message));

    private string? ProblemOf(SignedDocument document) => document.FindProblem(MusterRules.Kind, node.Facts.FlockId, node.Operators.RoleOf);

    private async Task<MusterRecord> CheckAsync(ReadOnlyMemory<byte> raw, CancellationToken cancellationToken)
    {
        if (!MusterRules.TryRead(raw, out var document, out var record))
            throw new RpcException(new Status(StatusCode.InvalidArgument, "The muster record is malformed or too large. Compare 'crux --version' with 'fulcrum --version'."));
        if (ProblemOf(document) is { } problem)
            throw new RpcException(new Status(StatusCode.PermissionDenied, $"{record.Instance} was not published: {problem}. See 'crux operator list'."));
        if (record.Horde != node.Facts.Group)
            throw Refused($"There is no horde '{record.Horde}'. This flock has only '{node.Facts.Group}'.");
        if ((await pastiche.ListAsync([Checksum.Parse(record.Checksum)], cancellationToken)).Files.Count == 0)
            throw Refused($"{record.Instance} was not published: no reachable node holds {record.Checksum}. Run 'crux publish' again.");
        return record;
    }
}
