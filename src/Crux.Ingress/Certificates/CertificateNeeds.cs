using Crux.Ingress.Tables;
using Crux.Khan;

namespace Crux.Ingress.Certificates;

/// <summary>Decides which host names get a certificate from an ACME directory, and when. Immutable, and it does no IO.</summary>
internal sealed class CertificateNeeds(IngressTable table, IngressRecords records)
{
    public const string DefaultDirectory = "https://acme-v02.api.letsencrypt.org/directory";

    /// <summary>No authority is asked for these.</summary>
    private static readonly string[] Private =
    [
        "localhost",
        "local",
        "internal",
        "lan",
        "home",
        "corp",
        "arpa",
        "invalid",
        "crux",
    ];

    /// <summary>No public authority issues for these, but one that the statement names may.</summary>
    private static readonly string[] Reserved = ["example", "test", "example.com", "example.net", "example.org"];

    // From the records and not the table, which lacks a certificate until its key has arrived.
    private readonly CertificateChoice _given = new(
        records
            .Certificates.Select(it => new TableCertificate { Key = it.Key, Stored = it.Value })
            .Where(CertificateChoice.IsGiven)
    );

    public string Directory => table.Settings.Acme.Length > 0 ? table.Settings.Acme : DefaultDirectory;

    /// <summary>The provider of the DNS challenge; empty if there is none.</summary>
    public string Dns => table.Settings.Dns;

    /// <summary>The hosts of the routes with TLS.</summary>
    public IEnumerable<string> Hosts =>
        table.Routes.Where(route => !route.Plain).Select(route => route.Host).Distinct();

    public static bool IsWildcard(string host) => host.StartsWith(HostNames.Wildcard, StringComparison.Ordinal);

    /// <summary>From then on it is renewed, and an operator is warned of one that Crux can't renew.</summary>
    public static long RenewalOf(StoredCertificate stored) =>
        stored.NotAfterUnixMs - ((stored.NotAfterUnixMs - stored.NotBeforeUnixMs) / 3);

    /// <summary>Whether an authority could check the name. A wildcard needs the DNS challenge.</summary>
    public bool CanOrder(string host) => IsPublic(host) && (Dns.Length > 0 || !IsWildcard(host));

    /// <summary>The host's orders so far, as they count under these settings.</summary>
    public OrderRecord OrdersOf(string host) => OrderRules.For(records.Orders.GetValueOrDefault(host), Directory, Dns);

    /// <summary>The whole life of the host's certificate, if its age makes a renewal due; otherwise null.</summary>
    public long? FindRenewalLife(string host, DateTimeOffset now) =>
        records.Certificates.GetValueOrDefault(IngressKeys.Ordered + host) is { } stored
        && stored.Directory == Directory
        && now.ToUnixTimeMilliseconds() >= RenewalOf(stored)
            ? stored.NotAfterUnixMs - stored.NotBeforeUnixMs
            : null;

    /// <summary>The operator's certificate that the host gets in place of an ordered one; null if there is none, or it has expired.</summary>
    public StoredCertificate? FindGiven(string host, DateTimeOffset now) =>
        _given.Find(host, now)?.Stored is { } stored && stored.NotAfterUnixMs > now.ToUnixTimeMilliseconds()
            ? stored
            : null;

    /// <summary>Whether the name's clients are unlikely to trust the flock's authority.</summary>
    public bool IsPublic(string host) =>
        host.Contains('.', StringComparison.Ordinal)
        && !FlockAuthority.IsAddress(host)
        && !Private
            .Concat(table.Settings.Acme.Length > 0 ? [] : Reserved)
            .Any(zone => host == zone || host.EndsWith($".{zone}", StringComparison.Ordinal));

    /// <summary>Whether a host should get a new certificate. An operator's counts until it has expired.</summary>
    public bool IsDue(string host, DateTimeOffset now)
    {
        var nowUnixMs = now.ToUnixTimeMilliseconds();
        if (!CanOrder(host) || FindGiven(host, now) is not null)
            return false;
        return records.Certificates.GetValueOrDefault(IngressKeys.Ordered + host) is not { } stored
            || stored.Directory != Directory
            || nowUnixMs >= RenewalOf(stored)
            || records.Orders.GetValueOrDefault(host)?.Asked == true;
    }
}
