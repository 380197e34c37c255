using System.Security.Cryptography;

namespace Crux.Documents;

/// <summary>Verifies signatures with the last few public keys kept ready. Importing a key costs ten times as much as one check.</summary>
/// <remarks>Thread-safe.</remarks>
internal static class SignerKeys
{
    private const int MaxKeys = 16;

    private static readonly Lock Gate = new();

    /// <summary>The one that was used last comes last.</summary>
    private static readonly List<(byte[] Encoded, ECDsa Key)> Keys = [];

    /// <summary>Whether the signature holds; null if the key is no P-256 key.</summary>
    public static bool? Verify(
        ReadOnlySpan<byte> subjectPublicKeyInfo,
        ReadOnlySpan<byte> message,
        ReadOnlySpan<byte> signature
    )
    {
        var hash = SHA256.HashData(message);
        var encoded = subjectPublicKeyInfo.ToArray();
        // A key is taken out while it is used, because one key object is for one thread.
        if ((Take(encoded) ?? Import(encoded)) is not { } key)
            return null;
        var holds = key.VerifyHash(hash, signature);
        Return(encoded, key);
        return holds;
    }

    private static ECDsa? Take(byte[] encoded)
    {
        lock (Gate)
        {
            var place = Keys.FindLastIndex(it => it.Encoded.AsSpan().SequenceEqual(encoded));
            if (place < 0)
                return null;
            var key = Keys[place].Key;
            Keys.RemoveAt(place);
            return key;
        }
    }

    private static ECDsa? Import(byte[] encoded)
    {
        if (!P256Keys.IsPublicKey(encoded))
            return null;
        var key = ECDsa.Create();
        key.ImportSubjectPublicKeyInfo(encoded, out _);
        return key;
    }

    private static void Return(byte[] encoded, ECDsa key)
    {
        lock (Gate)
        {
            Keys.Add((encoded, key));
            if (Keys.Count <= MaxKeys)
                return;
            Keys[0].Key.Dispose();
            Keys.RemoveAt(0);
        }
    }
}
