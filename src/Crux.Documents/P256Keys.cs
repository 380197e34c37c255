using System.Security.Cryptography;

namespace Crux.Documents;

/// <summary>Checks that a key is of the one kind that Crux uses.</summary>
public static class P256Keys
{
    private const string P256 = "1.2.840.10045.3.1.7";

    /// <summary>Whether the bytes are a P-256 SubjectPublicKeyInfo.</summary>
    public static bool IsPublicKey(ReadOnlySpan<byte> subjectPublicKeyInfo)
    {
        using var key = ECDsa.Create();
        try
        {
            key.ImportSubjectPublicKeyInfo(subjectPublicKeyInfo, out var read);
            return read == subjectPublicKeyInfo.Length && IsP256(key);
        }
        // A curve that nobody knows is not a cryptographic error to the framework.
        catch (Exception problem) when (problem is CryptographicException or PlatformNotSupportedException)
        {
            return false;
        }
    }

    /// <summary>Whether a key lies on the curve that every key of Crux is on.</summary>
    public static bool IsP256(ECDsa key)
    {
        var curve = key.ExportParameters(includePrivateParameters: false).Curve;
        // OpenSSL gives the object id, other back ends only the friendly name.
        return curve.IsNamed && (curve.Oid.Value == P256 || curve.Oid.FriendlyName is "nistP256" or "ECDSA_P256");
    }
}
