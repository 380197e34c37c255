using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;
using Crux.Node.Systems;
using Google.Protobuf;

namespace Crux.Pastiche.S3.Keys;

/// <summary>How an S3 key is stored. Every member can read and write group info, so an operator signs the record, and its secret is encrypted to each endpoint.</summary>
/// <remarks>The encryption is ECDH on P-256 with an ephemeral key, SHA-256, and AES-256-GCM. Each AES key is used once, so the nonce is zero.</remarks>
public static class KeyFormat
{
    /// <summary>The kind of a key's <see cref="SignedDocument"/>.</summary>
    public const string Kind = "s3 key v1";

    private const int AccessKeyLength = 20, SecretKeyLength = 40, MaxDocumentBytes = 32 << 10, TagBytes = 16, NonceBytes = 12;
    private const string Prefix = "CRUX", Alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";

    /// <summary>A random access key.</summary>
    public static string NewAccessKey() => Prefix + RandomNumberGenerator.GetString(Alphabet, AccessKeyLength - Prefix.Length);

    /// <summary>A random secret key of 200 bits, which needs no quoting anywhere.</summary>
    public static string NewSecretKey() => RandomNumberGenerator.GetString(Alphabet, SecretKeyLength).ToLowerInvariant();

    /// <summary>Reads a signed record and checks its fields, but not its signature.</summary>
    public static bool TryRead(ReadOnlyMemory<byte> raw, [NotNullWhen(true)] out SignedDocument? document, [NotNullWhen(true)] out KeyRecord? record)
    {
        record = SignedDocument.TryRead(raw, out document) && raw.Length <= MaxDocumentBytes ? Records.TryParse(KeyRecord.Parser, document.Body.Span) : null;
        return document is not null && record is not null && NameRules.Holds(record.Name) && IsAccessKey(record.AccessKey);
    }

    /// <summary>Encrypts a secret for the holder of a key.</summary>
    /// <param name="recipientKey">SubjectPublicKeyInfo.</param>
    public static EncryptedSecret Encrypt(KeySecret secret, string accessKey, ReadOnlySpan<byte> recipientKey)
    {
        using var ephemeral = ECDiffieHellman.Create(ECCurve.NamedCurves.nistP256);
        using var cipher = CipherOf(ephemeral, recipientKey, accessKey);
        var (bytes, tag) = (secret.ToByteArray(), new byte[TagBytes]);
        cipher.Encrypt(new byte[NonceBytes], bytes, bytes, tag);
        return new EncryptedSecret { EphemeralKey = ByteString.CopyFrom(ephemeral.ExportSubjectPublicKeyInfo()), Ciphertext = ByteString.CopyFrom(bytes), Tag = ByteString.CopyFrom(tag) };
    }

    /// <summary>Null if the secret was not encrypted to <paramref name="own"/> for this access key.</summary>
    public static KeySecret? Decrypt(EncryptedSecret encrypted, string accessKey, ECDiffieHellman own)
    {
        try
        {
            using var cipher = CipherOf(own, encrypted.EphemeralKey.Span, accessKey);
            var bytes = new byte[encrypted.Ciphertext.Length];
            cipher.Decrypt(new byte[NonceBytes], encrypted.Ciphertext.Span, encrypted.Tag.Span, bytes);
            return Records.TryParse(KeySecret.Parser, bytes);
        }
        catch (Exception problem) when (problem is CryptographicException or ArgumentException)
        {
            return null;
        }
    }

    internal static bool IsAccessKey(string text) => text.Length == AccessKeyLength && text.All(Alphabet.Contains);

    private static AesGcm CipherOf(ECDiffieHellman own, ReadOnlySpan<byte> otherKey, string accessKey)
    {
        using var other = ECDiffieHellman.Create();
        other.ImportSubjectPublicKeyInfo(otherKey, out _);
        using var publicKey = other.PublicKey;
        return new AesGcm(own.DeriveKeyFromHash(publicKey, HashAlgorithmName.SHA256, secretPrepend: null, Encoding.UTF8.GetBytes($"crux {Kind}\0{accessKey}")), TagBytes);
    }
}
