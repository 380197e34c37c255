using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;
using Crux.Documents;
using Crux.Machines.Flock.Keys;
using Google.Protobuf;

namespace Crux.Pastiche.S3.Keys;

/// <summary>How an S3 key is stored. Every member can read and write group info, so an operator signs the record, and its secret is encrypted to each endpoint.</summary>
public static class KeyFormat
{
    /// <summary>The kind of a key's <see cref="SignedDocument"/>.</summary>
    public const string Kind = "s3 key v1";

    /// <summary>In group info, followed by the access key.</summary>
    public const string KeysPrefix = "crux/s3/v1/keys/";

    /// <summary>Written with every key, so that two keys can't take one name at the same time.</summary>
    public const string LockKey = "crux/s3/v1/keys-lock";

    private const int AccessKeyLength = 20,
        SecretKeyLength = 40,
        MaxDocumentBytes = 32 << 10;
    private const string Prefix = "CRUX",
        Alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";

    /// <summary>A random access key.</summary>
    public static string NewAccessKey() =>
        Prefix + RandomNumberGenerator.GetString(Alphabet, AccessKeyLength - Prefix.Length);

    /// <summary>A random secret key of 200 bits, which needs no quoting anywhere.</summary>
    public static string NewSecretKey() =>
        RandomNumberGenerator.GetString(Alphabet, SecretKeyLength).ToLowerInvariant();

    /// <summary>Reads a signed record and checks its fields, but not its signature.</summary>
    public static bool TryRead(
        ReadOnlyMemory<byte> raw,
        [NotNullWhen(true)] out SignedDocument? document,
        [NotNullWhen(true)] out KeyRecord? record
    )
    {
        record =
            SignedDocument.TryRead(raw, out document) && raw.Length <= MaxDocumentBytes
                ? Records.TryParse(KeyRecord.Parser, document.Body.Span)
                : null;
        return document is not null
            && record is not null
            && NameRules.Holds(record.Name)
            && IsAccessKey(record.AccessKey);
    }

    /// <summary>Encrypts a secret for the holder of a key.</summary>
    /// <param name="recipientKey">SubjectPublicKeyInfo.</param>
    public static ByteString Encrypt(
        KeySecret secret,
        string accessKey,
        ReadOnlySpan<byte> recipientKey,
        P256NodeSigner sealer
    )
    {
        var encrypted = new byte[secret.CalculateSize() + INodeSealer.OverheadBytes];
        return sealer.TrySeal(recipientKey, PurposeOf(accessKey), secret.ToByteArray(), encrypted)
            ? ByteString.CopyFrom(encrypted)
            : throw new IOException("An endpoint has no valid public key.");
    }

    /// <summary>Null if the secret was not encrypted to <paramref name="own"/> for this access key.</summary>
    public static KeySecret? Decrypt(ByteString encrypted, string accessKey, P256NodeSigner own)
    {
        var secret = new byte[Math.Max(0, encrypted.Length - INodeSealer.OverheadBytes)];
        return own.TryUnseal(PurposeOf(accessKey), encrypted.Span, secret)
            ? Records.TryParse(KeySecret.Parser, secret)
            : null;
    }

    internal static bool IsAccessKey(string text) => text.Length == AccessKeyLength && text.All(Alphabet.Contains);

    private static byte[] PurposeOf(string accessKey) => Encoding.UTF8.GetBytes($"crux {Kind}\0{accessKey}");
}
