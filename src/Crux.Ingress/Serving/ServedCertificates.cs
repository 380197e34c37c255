using System.Collections.Concurrent;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Crux.Ingress.Certificates;

namespace Crux.Ingress.Serving;

/// <summary>The certificates that a gateway shows. It loads each at its first handshake.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class ServedCertificates
{
    /// <summary>What a client sees that names no host of a route.</summary>
    private const string Nameless = "unknown.invalid";

    private readonly CertificateChoice _choice;
    private readonly TableCertificate? _authority;
    private readonly Dictionary<string, Lazy<SslStreamCertificateContext>> _stored;
    private readonly ConcurrentDictionary<string, Lazy<SslStreamCertificateContext>> _issued;

    /// <param name="before">Its loaded certificates are used again, and with them their TLS sessions.</param>
    public ServedCertificates(IngressTable table, ServedCertificates? before)
    {
        _choice = new(table.Certificates);
        _authority = table.Authority;
        _stored = table
            .Certificates.DistinctBy(it => it.Stored.Reference)
            .ToDictionary(
                it => it.Stored.Reference,
                it => before?._stored.GetValueOrDefault(it.Stored.Reference) ?? new(() => Load(it))
            );
        var hosts = table.Routes.Select(route => route.Host).Append(Nameless).ToHashSet();
        _issued = new(
            before is not null && Equals(before._authority, _authority)
                ? before._issued.Where(it => hosts.Contains(it.Key))
                : []
        );
    }

    /// <summary>The stored certificate for a name, or else one of the flock's authority; null if that does not exist yet.</summary>
    /// <param name="host">The host of the name's routes; null if it has none. Only those are issued, so clients can't fill the memory.</param>
    public SslStreamCertificateContext? Find(string name, string? host, DateTimeOffset now)
    {
        if (host is not null && _choice.Find(name, now) is { } stored)
            return _stored[stored.Stored.Reference].Value;
        if (_authority is not { } authority)
            return null;
        host ??= Nameless;
        var issued = _issued.GetOrAdd(host, Issue);
        if (issued.Value.TargetCertificate.NotAfter - now < FlockAuthority.LeafLifetime / 3)
            issued = _issued[host] = Issue(host);
        return issued.Value;

        Lazy<SslStreamCertificateContext> Issue(string subject) =>
            new(() =>
                SslStreamCertificateContext.Create(FlockAuthority.Issue(authority, subject, now), null, offline: true)
            );
    }

    private static SslStreamCertificateContext Load(TableCertificate certificate)
    {
        var chain = new X509Certificate2Collection();
        chain.ImportFromPem(certificate.Stored.Chain);
        chain.RemoveAt(0);
        return SslStreamCertificateContext.Create(
            X509Certificate2.CreateFromPem(certificate.Stored.Chain, certificate.PrivateKey),
            chain,
            offline: true
        );
    }
}
