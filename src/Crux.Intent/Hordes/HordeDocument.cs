using Crux.Documents;
using Crux.Machines.Flock.Authority;

namespace Crux.Intent.Hordes;

/// <summary>A well-formed <see cref="HordeRecord"/>. <see cref="HordeAuthority"/> says whether it counts.</summary>
public sealed class HordeDocument
{
    private readonly SignedDocument _signed;
    private volatile string? _verifiedFor;

    private HordeDocument(HordeEntry entry, SignedDocument signed, HordeRecord record) =>
        (Entry, _signed, Record, Signer) = (entry, signed, record, signed.Signer);

    /// <summary>As it is stored.</summary>
    public HordeEntry Entry { get; }

    /// <summary>Nobody may change it.</summary>
    public HordeRecord Record { get; }

    /// <summary>The key that claims to have signed.</summary>
    public Id128 Signer { get; }

    public static HordeDocument? Read(HordeEntry entry) =>
        SignedDocument.TryRead(entry.Value.Memory, out var signed)
        && SignedBodies.Parse(entry.Value.Memory, HordeRecord.Parser) is { } record
        && HordeFormat.FindProblem(record) is null
            ? new(entry, signed, record)
            : null;

    internal bool IsSignedFor(string flockId)
    {
        if (
            _verifiedFor != flockId
            && _signed.FindProblem(HordeFormat.Kind, flockId, _ => OperatorRole.Operate) is null
        )
            _verifiedFor = flockId;
        return _verifiedFor == flockId;
    }
}
