using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;

namespace Crux.Picket.Proxy;

/// <summary>The key that this daemon shows in tunnels. It is made at the first use and never stored; nodes exchange the pins over their own TLS connection.</summary>
internal sealed class TunnelKey
{
    public const uint Version = 1;

    /// <summary>A longer request or reply ends the tunnel.</summary>
    public const int MaxMessageBytes = 4096;

    private readonly Lazy<X509Certificate2> _certificate = new(() =>
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return PinnedCertificate.Create(key, "crux tunnel");
    });

    public X509Certificate2 Certificate => _certificate.Value;

    public static ByteString PinOf(X509Certificate2 certificate) => UnsafeByteOperations.UnsafeWrap(PinnedCertificate.PinOf(certificate));
}
