using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Crux.Documents;
using Crux.Intent.Muster;
using Crux.Machines.Flock.Authority;
using Google.Protobuf;

namespace Crux.Intent.Lists;

/// <summary>The bytes of a signed document, parsed on first use as the kind that the caller expects.</summary>
public sealed class Document(ReadOnlyMemory<byte> raw)
{
    private const int HashBytes = 16;

    private volatile string? _verifiedFor;

    public ReadOnlyMemory<byte> Raw => raw;

    /// <summary>Nobody changes them.</summary>
    public byte[] Bytes =>
        MemoryMarshal.TryGetArray(raw, out var part) && part.Count == part.Array!.Length ? part.Array : raw.ToArray();

    public string Hash => field ??= Convert.ToHexStringLower(SHA256.HashData(raw.Span).AsSpan(0, HashBytes));

    public SignedDocument? Signed => SignedDocument.TryRead(raw, out var signed) ? signed : null;

    public AppliedList List => field ??= AppliedList.Read(this);

    public Manifest? Manifest => field ??= Manifest.TryRead(raw, out var manifest) ? manifest : null;

    public SignedNetworks? Networks => field ??= NetworksFormat.Read(this);

    public MusterRecord? Published => field ??= MusterRules.TryRead(raw, out _, out var record) ? record : null;

    /// <summary>With full names.</summary>
    public UpdateBody? Update =>
        field ??=
            Parse(UpdateBody.Parser) is { Artifact: not null } signed
            && signed.Version == ListFormat.VersionFor(signed.Horde)
            && new UpdateBody(signed)
            {
                Artifact = ListFormat.Qualify(signed.Horde, signed.Artifact),
                Newest = HordeNames.Qualify(signed.Horde, signed.Newest),
            }
                is var body
            && InstanceName.TryParse(body.Artifact.Instance, out _, out _)
            && InstanceName.TryParse(body.Newest, out _, out _)
                ? body
                : null;

    public static Document? Of(ByteString raw) => raw.IsEmpty ? null : new(raw.Memory);

    public static ByteString BytesOf(Document? document) => UnsafeByteOperations.UnsafeWrap(document?.Raw ?? default);

    /// <summary>Why it is not to be obeyed, as a clause; null if it is. A valid signature is verified only once.</summary>
    public string? FindProblem(string kind, string flockId, Func<Id128, OperatorRole> roleOf)
    {
        if (Signed is not { } signed)
            return "it is not signed";
        var purpose = $"{kind} {flockId}";
        if (_verifiedFor == purpose && roleOf(signed.Signer) >= OperatorRole.Operate)
            return null;
        var problem = signed.FindProblem(kind, flockId, roleOf);
        _verifiedFor = problem is null ? purpose : _verifiedFor;
        return problem;
    }

    /// <summary>The body as a message; null if it is none.</summary>
    public T? Parse<T>(MessageParser<T> parser)
        where T : class, IMessage<T> => SignedBodies.Parse(raw, parser);
}
