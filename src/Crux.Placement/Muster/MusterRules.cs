using System.Diagnostics.CodeAnalysis;
using Crux.Node.Systems;
using Crux.Pastiche;
using Crux.Pastiche.Archives;
using Google.Protobuf;

namespace Crux.Placement.Muster;

/// <summary>What a muster record must look like, and when two records publish the same program. The node and the CLI both apply these rules.</summary>
public static class MusterRules
{
    /// <summary>The kind of a record's <see cref="SignedDocument"/>.</summary>
    public const string Kind = "muster v1";

    /// <summary>The largest signed record. A larger one is refused.</summary>
    public const int MaxDocumentBytes = 4096;

    /// <summary>Reads a signed record and checks its fields, but not its signature.</summary>
    public static bool TryRead(ReadOnlyMemory<byte> raw, [NotNullWhen(true)] out SignedDocument? document, [NotNullWhen(true)] out MusterRecord? record)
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
        var difference = existing.Checksum != wanted.Checksum ? $"other bytes ({existing.Checksum})"
            : existing.Function != wanted.Function || existing.Exec != wanted.Exec || existing.SelfRegistering != wanted.SelfRegistering
                ? $"another entry point ({(existing.Function.Length > 0 ? existing.Function : existing.Exec)})"
                : null;
        return difference is null ? null
            : $"{existing.Instance} is already published with {difference}, and a published instance never changes. Publish this under a new version, such as --as {NextAfter(existing.Instance)}.";
    }

    private static string NextAfter(string instance)
    {
        var stem = instance.TrimEnd("0123456789".ToCharArray());
        return uint.TryParse(instance.AsSpan(stem.Length), out var number) ? $"{stem}{number + 1L}" : $"{instance}.1";
    }

    private static bool IsWellFormed(MusterRecord record) =>
        NameRules.Holds(record.Horde)
        && InstanceName.TryParse(record.Instance, out var name, out _) && name.ToString() == record.Instance && name.Api == record.Api
        && Checksum.TryParse(record.Checksum, out var sum, out _) && sum.ToString() == record.Checksum
        && record.SizeBytes >= 0
        && record.Exec.Length > 0 && ArtifactTree.Normalize(record.Exec) == record.Exec;
}
