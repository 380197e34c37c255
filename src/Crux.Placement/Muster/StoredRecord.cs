using Crux.Contracts.Info;
using Crux.Documents;
using Crux.Intent.Muster;

namespace Crux.Placement.Muster;

/// <summary>A well-formed record under its own key. Its signature is not checked.</summary>
public sealed record StoredRecord(InfoEntry Entry, SignedDocument Document, MusterRecord Record)
{
    public const string Prefix = "crux/muster/";

    public InstanceName Name { get; } = InstanceName.Parse(Record.Instance);

    public static string KeyOf(MusterRecord record) => $"{Prefix}{record.Horde}/{record.Api}/{record.Instance}";

    public static StoredRecord? Read(InfoEntry? entry) =>
        entry is not null
        && MusterRules.TryRead(entry.Value, out var document, out var record)
        && KeyOf(record) == entry.Key
            ? new(entry, document, record)
            : null;
}
