using System.Security.Cryptography;
using System.Text;
using Crux.Contracts;
using Crux.Documents;
using Crux.Node.Security;
using Crux.Store.Wire;
using Google.Protobuf;

namespace Crux.Store.Secrets;

/// <summary>Encrypts a secret under a random key of its own, and that key for the root operator.</summary>
public static class SecretCodec
{
    /// <summary>The size of a secret's key.</summary>
    public const int KeyBytes = 32;

    /// <summary>The kind of a signed <see cref="SecretCandidates"/>.</summary>
    public const string CandidatesKind = "secret candidates v1";

    private const uint Format = 1;
    private const int TagBytes = 16;

    /// <summary>The text is padded with NULs to a multiple of this, to hide a password's length.</summary>
    private const int BlockBytes = 256;

    // Every key encrypts exactly one message, so the nonce can be constant.
    private static readonly byte[] Nonce = new byte[12];

    /// <summary>Encrypts a text without NULs.</summary>
    /// <param name="rootKey">The root operator's public key, as SubjectPublicKeyInfo.</param>
    public static OpenSecret Seal(string app, string text, ReadOnlySpan<byte> rootKey)
    {
        var key = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(KeyBytes));
        var padded = new byte[((Encoding.UTF8.GetByteCount(text) / BlockBytes) + 1) * BlockBytes];
        Encoding.UTF8.GetBytes(text, padded);
        using var ephemeral = ECDiffieHellman.Create(ECCurve.NamedCurves.nistP256);
        var envelope = new SealedSecret
        {
            Format = Format,
            KeyId = IdOf(key),
            Ciphertext = Encrypt(key.Span, padded, Encoding.UTF8.GetBytes(app)),
            EphemeralKey = ByteString.CopyFrom(ephemeral.ExportSubjectPublicKeyInfo()),
        };
        envelope.Recovery = Encrypt(Agree(ephemeral, rootKey, envelope), key.Span, envelope.KeyId.Span);
        return new OpenSecret { Envelope = envelope.ToByteString(), Key = key };
    }

    /// <summary>What a manifest holds in place of the secret.</summary>
    public static string ReferenceOf(OpenSecret secret) =>
        Convert.ToHexStringLower(SHA256.HashData(secret.Envelope.Span));

    /// <summary>The digest of a <see cref="SecretCandidate"/>. It allows guessing, so it must never be stored.</summary>
    public static ByteString DigestOf(string reference, string text) =>
        ByteString.CopyFrom(SHA256.HashData(Encoding.UTF8.GetBytes($"{reference}\n{text}")));

    /// <summary>The key of an encrypted secret; null unless it was encrypted for <paramref name="root"/>.</summary>
    public static ByteString? RecoverKey(ReadOnlySpan<byte> envelope, OperatorKey root)
    {
        if (Read(envelope) is not { } secret || !P256Keys.IsPublicKey(secret.EphemeralKey.Span))
            return null;
        using var own = root.ForAgreement();
        return
            Decrypt(Agree(own, secret.EphemeralKey.Span, secret), secret.Recovery.Span, secret.KeyId.Span)
                is { Length: KeyBytes } key
            ? ByteString.CopyFrom(key)
            : null;
    }

    /// <summary>The text; null unless this is the secret of that application with that reference, and its key.</summary>
    internal static string? Open(string app, string reference, OpenSecret secret) =>
        ReferenceOf(secret) == reference
        && secret.Key.Length == KeyBytes
        && Read(secret.Envelope.Span) is { } envelope
        && envelope.KeyId == IdOf(secret.Key)
        && Decrypt(secret.Key.Span, envelope.Ciphertext.Span, Encoding.UTF8.GetBytes(app)) is { } padded
            ? Encoding.UTF8.GetString(padded).TrimEnd('\0')
            : null;

    internal static ByteString IdOf(ByteString key) => ByteString.CopyFrom(SHA256.HashData(key.Span));

    internal static SealedSecret? Read(ReadOnlySpan<byte> envelope) =>
        SealedSecret.Parser.TryParse(envelope) is { Format: Format, KeyId.Length: SHA256.HashSizeInBytes } secret
            ? secret
            : null;

    private static byte[] Agree(ECDiffieHellman own, ReadOnlySpan<byte> otherKey, SealedSecret secret)
    {
        using var other = ECDiffieHellman.Create();
        other.ImportSubjectPublicKeyInfo(otherKey, out _);
        using var point = other.PublicKey;
        return HKDF.DeriveKey(
            HashAlgorithmName.SHA256,
            own.DeriveRawSecretAgreement(point),
            KeyBytes,
            secret.EphemeralKey.ToByteArray(),
            [.. "crux secret recovery v1"u8]
        );
    }

    private static ByteString Encrypt(ReadOnlySpan<byte> key, ReadOnlySpan<byte> plain, ReadOnlySpan<byte> bound)
    {
        using var cipher = new AesGcm(key, TagBytes);
        var result = new byte[plain.Length + TagBytes];
        cipher.Encrypt(Nonce, plain, result.AsSpan(..^TagBytes), result.AsSpan(^TagBytes), bound);
        return ByteString.CopyFrom(result);
    }

    private static byte[]? Decrypt(ReadOnlySpan<byte> key, ReadOnlySpan<byte> encrypted, ReadOnlySpan<byte> bound)
    {
        if (encrypted.Length < TagBytes)
            return null;
        using var cipher = new AesGcm(key, TagBytes);
        var plain = new byte[encrypted.Length - TagBytes];
        try
        {
            cipher.Decrypt(Nonce, encrypted[..^TagBytes], encrypted[^TagBytes..], plain, bound);
            return plain;
        }
        catch (AuthenticationTagMismatchException)
        {
            return null;
        }
    }
}
