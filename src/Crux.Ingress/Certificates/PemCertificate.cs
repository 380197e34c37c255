using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Crux.Khan;

namespace Crux.Ingress.Certificates;

/// <summary>Reads a certificate and its key from PEM text. It does no IO.</summary>
internal static class PemCertificate
{
    /// <summary>A longer chain or key is refused.</summary>
    public const int MaxLength = 64 << 10;

    private const string ServerAuth = "1.3.6.1.5.5.7.3.1";

    /// <summary>The issuer's clock may be ahead by so much.</summary>
    private static readonly TimeSpan ClockTolerance = TimeSpan.FromMinutes(1);

    /// <summary>The record without its reference, and the key as PKCS #8. The chain may be in any order, and may hold the key too.</summary>
    /// <exception cref="FormatException">The message says what is wrong, and quotes nothing of the key.</exception>
    public static (StoredCertificate Stored, string Key) Read(string chain, string key, DateTimeOffset now)
    {
        if (chain.Length > MaxLength || key.Length > MaxLength)
            throw new FormatException($"A chain or a key may have {MaxLength >> 10} KiB.");
        if (key.Contains("ENCRYPTED", StringComparison.Ordinal))
            throw new FormatException(
                "The key is protected by a password. Remove that with 'openssl pkey -in OLD -out NEW'."
            );
        if (!key.Contains("PRIVATE KEY-----", StringComparison.Ordinal))
            throw new FormatException("There is no private key in PEM form. Name its file with --key.");
        try
        {
            return Join(ReadChain(chain), key, now);
        }
        catch (Exception problem)
            when (problem is CryptographicException or ArgumentException or NotSupportedException or AsnContentException
            )
        {
            throw new FormatException("A certificate in the file is damaged.");
        }
    }

    public static StoredCertificate Describe(X509Certificate2 certificate)
    {
        var names = certificate
            .Extensions.OfType<X509SubjectAlternativeNameExtension>()
            .SelectMany(it => it.EnumerateDnsNames().Concat(it.EnumerateIPAddresses().Select(address => $"{address}")))
            .Select(text => HostNames.TryNormalize(text, out var name) ? name : null);
        return new()
        {
            Version = IngressKeys.Version,
            Names = { names.OfType<string>().Distinct() },
            Chain = certificate.ExportCertificatePem() + '\n',
            NotBeforeUnixMs = new DateTimeOffset(certificate.NotBefore).ToUnixTimeMilliseconds(),
            NotAfterUnixMs = new DateTimeOffset(certificate.NotAfter).ToUnixTimeMilliseconds(),
        };
    }

    /// <summary>Whether the key is that of the chain's first certificate.</summary>
    public static bool Fits(string chain, string key)
    {
        try
        {
            using var joined = X509Certificate2.CreateFromPem(chain, key);
            return joined.HasPrivateKey;
        }
        catch (Exception problem) when (problem is CryptographicException or ArgumentException or NotSupportedException)
        {
            return false;
        }
    }

    private static (StoredCertificate Stored, string Key) Join(
        X509Certificate2Collection all,
        string key,
        DateTimeOffset now
    )
    {
        var leaf = all.FirstOrDefault(certificate => Fits(certificate.ExportCertificatePem(), key))
            ?? throw new FormatException("The key belongs to none of the certificates, or is neither RSA nor ECDSA.");
        if (FindFault(leaf, now) is { } fault)
            throw new FormatException(fault);
        using var joined = X509Certificate2.CreateFromPem(leaf.ExportCertificatePem(), key);
        using var secret = (AsymmetricAlgorithm?)joined.GetECDsaPrivateKey()
            ?? joined.GetRSAPrivateKey()
            ?? throw new FormatException("The key is neither RSA nor ECDSA.");
        var stored = Describe(leaf);
        stored.Chain += string.Concat(all.Except([leaf]).Select(other => other.ExportCertificatePem() + '\n'));
        return stored.Names.Count > 0
            ? (stored, secret.ExportPkcs8PrivateKeyPem())
            : throw new FormatException(
                "The certificate has no host name among its subject alternative names, so browsers would refuse it."
            );
    }

    // Such a certificate would take the place of one that works.
    private static string? FindFault(X509Certificate2 leaf, DateTimeOffset now)
    {
        if (leaf.NotAfter <= now)
            return $"The certificate expired on {leaf.NotAfter.ToUniversalTime():yyyy-MM-dd}.";
        if (leaf.NotBefore > now + ClockTolerance)
            return $"The certificate is valid only from {leaf.NotBefore.ToUniversalTime():yyyy-MM-dd HH:mm} UTC. Put it then.";
        using var rsa = leaf.GetRSAPublicKey();
        using var curve = leaf.GetECDsaPublicKey();
        if (rsa?.KeySize < 2048 || curve?.KeySize < 256)
            return "The key is too short for TLS. Use RSA with at least 2048 bits, or ECDSA with at least 256.";
        var uses = leaf.Extensions.OfType<X509EnhancedKeyUsageExtension>().FirstOrDefault()?.EnhancedKeyUsages;
        return uses?.Cast<Oid>().Any(use => use.Value == ServerAuth) == false
            ? "The certificate is not for servers: its extended key usage lacks serverAuth."
            : null;
    }

    private static X509Certificate2Collection ReadChain(string chain)
    {
        var all = new X509Certificate2Collection();
        all.ImportFromPem(chain);
        return all.Count > 0
            ? all
            : throw new FormatException(
                "There is no certificate in PEM form. Convert it with 'openssl x509 -inform der'."
            );
    }
}
