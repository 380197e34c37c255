using System.Security.Cryptography;
using Crux.Intent.Muster;
using Crux.Node.Systems;
using Crux.Store.Manifests;
using Google.Protobuf;

namespace Crux.Intent.Lists;

/// <summary>The bytes of a signed document, parsed on first use as the kind that the caller expects. No signature is checked here.</summary>
internal sealed class Document(ReadOnlyMemory<byte> raw)
{
    private const int HashBytes = 16;

    public ReadOnlyMemory<byte> Raw => raw;

    public string Hash => field ??= Convert.ToHexStringLower(SHA256.HashData(raw.Span).AsSpan(0, HashBytes));

    public SignedDocument? Signed => SignedDocument.TryRead(raw, out var signed) ? signed : null;

    public AppliedList List => field ??= AppliedList.Read(this);

    public Manifest? Manifest => field ??= Manifest.TryRead(raw, out var manifest) ? manifest : null;

    public MusterRecord? Published => field ??= MusterRules.TryRead(raw, out _, out var record) ? record : null;

    /// <summary>With full names.</summary>
    public UpdateBody? Update => field ??=
        Parse(UpdateBody.Parser) is { Artifact: not null } signed && signed.Version == ListFormat.VersionFor(signed.Horde)
        && new UpdateBody(signed) { Artifact = ListFormat.Qualify(signed.Horde, signed.Artifact), Newest = HordeNames.Qualify(signed.Horde, signed.Newest) } is var body

        && InstanceName.TryParse(body.Artifact.Instance, out _, out _) && InstanceName.TryParse(body.Newest, out _, out _) ? body : null;

    public static Document? Of(ByteString raw) => raw.IsEmpty ? null : new(raw.Memory);

    public static ByteString BytesOf(Document? document) => UnsafeByteOperations.UnsafeWrap(document?.Raw ?? default);

    /// <summary>The body as a message; null if it is none.</summary>
    public T? Parse<T>(MessageParser<T> parser) where T : class, IMessage<T> => SignedBodies.Parse(raw, parser);
}
