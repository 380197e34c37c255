using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Crux.Ingress.Certificates;

/// <summary>The flock's own certificate authority, for names that no public one can check. It does no IO.</summary>
internal static class FlockAuthority
{
    public static readonly TimeSpan LeafLifetime = TimeSpan.FromDays(30);

    private const int RootYears = 25,
        SerialBytes = 16;
    private const string ServerAuthentication = "1.3.6.1.5.5.7.3.1";

    /// <summary>For clients whose clock is behind.</summary>
    private static readonly TimeSpan Backdating = TimeSpan.FromHours(1);

    /// <summary>A new root, without its reference, and its key.</summary>
    public static (StoredCertificate Stored, string Key) Create(string flock, DateTimeOffset now)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(
            NameOf($"Crux ingress of {flock} {now:yyyy-MM-dd}"),
            key,
            HashAlgorithmName.SHA256
        );
        request.CertificateExtensions.Add(
            X509BasicConstraintsExtension.CreateForCertificateAuthority(pathLengthConstraint: 0)
        );
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign, critical: true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        using var root = request.CreateSelfSigned(now - (24 * Backdating), now.AddYears(RootYears));
        return (PemCertificate.Describe(root), key.ExportPkcs8PrivateKeyPem());
    }

    /// <summary>A certificate with its key for a host name, a wildcard or an address.</summary>
    public static X509Certificate2 Issue(TableCertificate authority, string host, DateTimeOffset now)
    {
        using var root = X509Certificate2.CreateFromPem(authority.Stored.Chain, authority.PrivateKey);
        using var rootKey = root.GetECDsaPrivateKey()!;
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var names = new SubjectAlternativeNameBuilder();
        if (IsAddress(host))
            names.AddIpAddress(IPAddress.Parse(host));
        else
            names.AddDnsName(host);
        // A common name has at most 64 characters, and clients ignore it.
        var request = new CertificateRequest(NameOf("Crux ingress"), key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(
            new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true)
        );
        request.CertificateExtensions.Add(
            new X509EnhancedKeyUsageExtension([new(ServerAuthentication)], critical: false)
        );
        request.CertificateExtensions.Add(
            X509AuthorityKeyIdentifierExtension.CreateFromCertificate(root, true, includeIssuerAndSerial: false)
        );
        var signer = X509SignatureGenerator.CreateForECDsa(rootKey);
        using var leaf = request.Create(
            root.SubjectName,
            signer,
            now - Backdating,
            now + LeafLifetime,
            RandomNumberGenerator.GetBytes(SerialBytes)
        );
        return leaf.CopyWithPrivateKey(key);
    }

    public static bool IsAddress(string host) => IPAddress.TryParse(host, out var address) && $"{address}" == host;

    private static X500DistinguishedName NameOf(string common)
    {
        var name = new X500DistinguishedNameBuilder();
        name.AddCommonName(common.Length > 64 ? common[..64] : common);
        return name.Build();
    }
}
