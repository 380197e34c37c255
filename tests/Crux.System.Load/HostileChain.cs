using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Crux.Listening;

namespace Crux.System.Load;

/// <summary>Certificates that cost nothing to show and much to refuse: TLS follows them signature by signature before anybody is asked whose they are.</summary>
internal static class HostileChain
{
    /// <summary>OpenSSL follows a hundred at most.</summary>
    private const int Length = 90;

    /// <summary>A stranger's certificate and all that vouch for it, each for the one before.</summary>
    public static SslStreamCertificateContext Create()
    {
        // Not the dearest curve, but one that every OpenSSL has.
        using var issuer = ECDsa.Create(ECCurve.NamedCurves.nistP384);
        using var own = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        X509Certificate2Collection above = [.. Enumerable.Range(1, Length).Select(place => Link(place, issuer, issuer))];
        using var first = Link(0, own, issuer);
        return SslStreamCertificateContext.Create(first.CopyWithPrivateKey(own), above, offline: true);
    }

    /// <summary>How many it took until even <paramref name="right"/> was turned away; it stops at as many as may fail in a row.</summary>
    public static async Task<int> ShowUntilTurnedAwayAsync(HostileDoor door, X509Certificate2 right, CancellationToken stopping)
    {
        var (chain, shown) = (Create(), 0);
        for (; shown < HandshakeRoom.FailureBurst && await door.ShowAsync(right, stopping); shown++)
        {
            if (await door.ShowChainAsync(chain, stopping))
                throw new InvalidOperationException("A stranger's chain was let in.");
        }
        return shown;
    }

    private static X509Certificate2 Link(int place, ECDsa key, ECDsa issuer)
    {
        var request = new CertificateRequest($"CN={place}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(certificateAuthority: place > 0, hasPathLengthConstraint: false, 0, critical: true));
        var now = DateTimeOffset.UtcNow;
        return request.Create(
            new X500DistinguishedName($"CN={Math.Min(place + 1, Length)}"), X509SignatureGenerator.CreateForECDsa(issuer), now.AddDays(-1), now.AddDays(1), [1, (byte)place]);
    }
}
