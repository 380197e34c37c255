using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;

namespace Crux.Ingress.Certificates;

/// <summary>The key of the flock's ACME account. It does no IO.</summary>
internal static class AccountKey
{
    /// <summary>A new key as PEM.</summary>
    public static string Create()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return key.ExportECPrivateKeyPem();
    }

    /// <summary>A key of P-256 in the one form that every lego reads, and its thumbprint by RFC 7638.</summary>
    public static (string Key, string Thumbprint) Read(string pem)
    {
        using var key = ECDsa.Create();
        key.ImportFromPem(pem);
        var point = key.ExportParameters(includePrivateParameters: false).Q;
        var json =
            $$"""{"crv":"P-256","kty":"EC","x":"{{Base64Url.EncodeToString(point.X)}}","y":"{{Base64Url.EncodeToString(point.Y)}}"}""";
        return (key.ExportECPrivateKeyPem(), Base64Url.EncodeToString(SHA256.HashData(Encoding.ASCII.GetBytes(json))));
    }
}
