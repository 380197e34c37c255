using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Crux.Client.Connect;

/// <summary>
/// The second form of a certificate: the same key and statement, under an object identifier that Go parses. Go refuses a certificate with
/// an arc above 31 bits, and older Crux programs know only <see cref="PinnedCertificate.StatementOid"/>, so the handshake chooses the form.
/// </summary>
internal static class PortableCertificate
{
    /// <summary>The UUID of the first form, split into short arcs under the branch that Microsoft keeps open for identifiers made from UUIDs.</summary>
    public const string StatementOid = "1.2.840.113556.1.8000.2554.25556.4742.2064.24475.38208.3765241.4501875";

    /// <summary>A client sends this TLS server name to get the portable form.</summary>
    public const string ServerName = "portable.crux";

    /// <summary>Makes the portable form of a certificate that has its private key.</summary>
    public static X509Certificate2 From(X509Certificate2 certificate)
    {
        using var key = certificate.GetECDsaPrivateKey()!;
        var request = new CertificateRequest(certificate.SubjectName, key, HashAlgorithmName.SHA256);
        if (PinnedCertificate.StatementOf(certificate) is { } statement)
            request.CertificateExtensions.Add(new X509Extension(new Oid(StatementOid), statement, critical: false));
        // The last day of 9999 may not fit into local time.
        var start = new DateTimeOffset(2000, 1, 1, 0, 0, 0, TimeSpan.Zero);
        return request.CreateSelfSigned(start, start.AddYears(7_999));
    }

    /// <summary>The statement of a portable certificate; null for any other.</summary>
    public static byte[]? StatementOf(X509Certificate2 certificate) =>
        certificate.Extensions.FirstOrDefault(extension => extension.Oid?.Value == StatementOid)?.RawData;
}
