using System.Diagnostics.CodeAnalysis;
using System.Text;
using Crux.Machines.Flock.Authority;
using Crux.Machines.Flock.Keys;

namespace Crux.Documents;

/// <summary>Bytes that an operator signed for one flock and one purpose, such as a list or a muster record.</summary>
/// <remarks>
/// Format 1: version (1 byte), key length (1), the signer's SubjectPublicKeyInfo, P-256 signature (64), body.
/// The signature covers <c>crux document v1\0KIND\0BLOC/FLOCK\0</c> followed by the body.
/// </remarks>
public sealed class SignedDocument
{
    private const byte Version = 1;
    private const int HeadBytes = 2;
    private const int SignatureBytes = 64;

    private readonly ReadOnlyMemory<byte> _signature;

    private SignedDocument(ReadOnlyMemory<byte> raw)
    {
        var keyBytes = raw.Span[1];
        SignerKey = raw.Slice(HeadBytes, keyBytes);
        _signature = raw.Slice(HeadBytes + keyBytes, SignatureBytes);
        Body = raw[(HeadBytes + keyBytes + SignatureBytes)..];
    }

    /// <summary>The key that claims to have signed, as SubjectPublicKeyInfo.</summary>
    public ReadOnlyMemory<byte> SignerKey { get; }

    /// <summary>The id of that key in the list of operators.</summary>
    public Id128 Signer => OperatorRoster.KeyOf(SignerKey.Span);

    /// <summary>The content. Not to be trusted before <see cref="FindProblem"/> has returned null.</summary>
    public ReadOnlyMemory<byte> Body { get; }

    /// <summary>The signature alone.</summary>
    public ReadOnlyMemory<byte> Signature => _signature;

    /// <summary>The bytes of another document of the same signer, from its signature and its body.</summary>
    public byte[] WithBody(ReadOnlySpan<byte> signature, ReadOnlySpan<byte> body) =>
        [Version, (byte)SignerKey.Length, .. SignerKey.Span, .. signature, .. body];

    /// <summary>Signs <paramref name="body"/>, and returns the document's bytes.</summary>
    /// <param name="flockId"><c>bloc/name</c>.</param>
    public static byte[] Sign(P256NodeSigner signer, string kind, string flockId, ReadOnlySpan<byte> body)
    {
        var publicKey = signer.PublicKey.Span;
        Span<byte> signature = stackalloc byte[SignatureBytes];
        signer.Sign(Message(kind, flockId, body), signature);
        return [Version, (byte)publicKey.Length, .. publicKey, .. signature, .. body];
    }

    /// <summary>Splits a document into its parts, without checking the signature.</summary>
    public static bool TryRead(ReadOnlyMemory<byte> raw, [NotNullWhen(true)] out SignedDocument? document)
    {
        document =
            raw.Length >= HeadBytes && raw.Span[0] == Version && raw.Length >= HeadBytes + raw.Span[1] + SignatureBytes
                ? new SignedDocument(raw)
                : null;
        return document is not null;
    }

    /// <summary>Why the document is not to be obeyed, as a clause without a full stop; null if an operator with at least the role operate signed it.</summary>
    public string? FindProblem(string kind, string flockId, Func<Id128, OperatorRole> roleOf)
    {
        if (SignerKeys.Verify(SignerKey.Span, Message(kind, flockId, Body.Span), _signature.Span) is not { } holds)
            return "it has no valid signature";
        if (!holds)
            return "it has no valid signature for this flock";
        return roleOf(Signer) switch
        {
            OperatorRole.None => "the key that signed it belongs to no operator of this flock",
            OperatorRole.View => "the operator who signed it has the role view, and it needs the role operate",
            _ => null,
        };
    }

    private static byte[] Message(string kind, string flockId, ReadOnlySpan<byte> body) =>
        [.. Encoding.UTF8.GetBytes($"crux document v1\0{kind}\0{flockId}\0"), .. body];
}
