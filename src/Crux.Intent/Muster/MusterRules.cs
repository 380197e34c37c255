using System.Diagnostics.CodeAnalysis;
using Crux.Contracts.Files;
using Crux.Documents;
using Crux.Machines.Flock.Authority;
using Google.Protobuf;

namespace Crux.Intent.Muster;

/// <summary>What a muster record must look like, and when two records publish the same program. The node and the CLI both apply these rules.</summary>
public static class MusterRules
{
    /// <summary>The kind of a record's <see cref="SignedDocument"/>.</summary>
    public const string Kind = "muster v1";

    /// <summary>The largest signed record. A larger one is refused.</summary>
    public const int MaxDocumentBytes = 16 << 10;

    /// <summary>The kind of a signed <see cref="Delegation"/>.</summary>
    public const string DelegationKind = "muster delegation v1";

    /// <summary>Why a record must not be run, as a clause; null if an operator signed it, or a key to which an operator delegated its api.</summary>
    /// <param name="record">What <see cref="TryRead"/> gave with <paramref name="document"/>.</param>
    public static string? FindProblem(
        SignedDocument document,
        MusterRecord record,
        string flockId,
        Func<Id128, OperatorRole> roleOf
    ) =>
        FindSignatureProblem(document, record, flockId, roleOf)
        ?? (
            NeedsApproval(record)
                ? $"it was uploaded with an S3 key that may not publish {record.Api} without an operator's approval"
                : null
        );

    /// <summary>Whether the record was signed by an S3 key whose delegation does not name its api. No signature is checked.</summary>
    public static bool NeedsApproval(MusterRecord record) =>
        TryReadDelegation(record, out _, out var delegation) && !delegation.Apis.Contains(record.Api);

    /// <summary>Like <see cref="FindProblem"/>, but it accepts a record that only lacks approval. Such a record may be stored, and not run.</summary>
    public static string? FindSignatureProblem(
        SignedDocument document,
        MusterRecord record,
        string flockId,
        Func<Id128, OperatorRole> roleOf
    )
    {
        if (record.Delegation.IsEmpty)
            return document.FindProblem(Kind, flockId, roleOf);
        if (HordeOf(record, flockId).Length > 0)
            return "an S3 key can't publish in a horde";
        if (
            !TryReadDelegation(record, out var signed, out var delegation)
            || !delegation.PublicKey.Span.SequenceEqual(document.SignerKey.Span)
        )
            return "its delegation is not for the key that signed it";
        return signed.FindProblem(DelegationKind, flockId, roleOf) is { } problem
            ? $"the delegation of its S3 key is not valid, because {problem}"
            : document.FindProblem(Kind, flockId, _ => OperatorRole.Operate);
    }

    /// <summary>Reads a record's delegation, without checking its signature; false if it has none.</summary>
    public static bool TryReadDelegation(
        MusterRecord record,
        [NotNullWhen(true)] out SignedDocument? document,
        [NotNullWhen(true)] out Delegation? delegation
    )
    {
        try
        {
            delegation = SignedDocument.TryRead(record.Delegation.Memory, out document)
                ? Delegation.Parser.ParseFrom(document.Body.Span)
                : null;
        }
        catch (InvalidProtocolBufferException)
        {
            (document, delegation) = (null, null);
        }
        return document is not null && delegation is not null;
    }

    /// <summary>Empty for a record of the flock's own group.</summary>
    public static string HordeOf(MusterRecord record, string flockId) =>
        flockId.EndsWith($"/{record.Horde}", StringComparison.Ordinal) ? "" : record.Horde;

    /// <summary>The archive of a well-formed record, and its further files.</summary>
    public static IEnumerable<Checksum> FilesOf(MusterRecord record) =>
        record.Files.Prepend(record.Checksum).Distinct().Select(Checksum.Parse);

    /// <summary>Reads a signed record and checks its fields, but not its signature.</summary>
    public static bool TryRead(
        ReadOnlyMemory<byte> raw,
        [NotNullWhen(true)] out SignedDocument? document,
        [NotNullWhen(true)] out MusterRecord? record
    )
    {
        (document, record) = (null, null);
        if (raw.Length > MaxDocumentBytes || !SignedDocument.TryRead(raw, out document))
            return false;
        try
        {
            var read = MusterRecord.Parser.ParseFrom(document.Body.Span);
            record = IsWellFormed(read) ? read : null;
        }
        catch (Exception problem) when (problem is InvalidProtocolBufferException or InvalidDataException)
        {
            return false;
        }
        return record is not null;
    }

    /// <summary>Why <paramref name="wanted"/> can't be published under the name of <paramref name="existing"/>; null if both are the same program.</summary>
    public static string? FindConflict(MusterRecord existing, MusterRecord wanted)
    {
        var difference =
            existing.Checksum != wanted.Checksum || !existing.Files.Equals(wanted.Files)
                ? $"other bytes ({existing.Checksum})"
            : existing.Function != wanted.Function
            || existing.Exec != wanted.Exec
            || existing.SelfRegistering != wanted.SelfRegistering
                ? $"another entry point ({(existing.Function.Length > 0 ? existing.Function : existing.Exec)})"
            : null;
        return difference is null
            ? null
            : $"{existing.Instance} is already published with {difference}, and a published version never changes. Publish this under a new version, such as --as {NextAfter(existing.Instance)}.";
    }

    /// <summary>The name of the version that follows an instance.</summary>
    public static string NextAfter(string instance)
    {
        var stem = instance.TrimEnd("0123456789".ToCharArray());
        return uint.TryParse(instance.AsSpan(stem.Length), out var number) ? $"{stem}{number + 1L}" : $"{instance}.1";
    }

    private static bool IsWellFormed(MusterRecord record) =>
        NameRules.Holds(record.Horde)
        && InstanceName.TryParse(record.Instance, out var name, out _)
        && name.ToString() == record.Instance
        && name.Api == record.Api
        && record
            .Files.Prepend(record.Checksum)
            .All(text => Checksum.TryParse(text, out var sum, out _) && sum.ToString() == text)
        && record.SizeBytes >= 0
        && record.Exec.Length > 0
        && ArtifactPath.Normalize(record.Exec) == record.Exec;
}
