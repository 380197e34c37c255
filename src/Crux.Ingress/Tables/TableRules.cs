using Crux.Intent.Snapshots;
using Crux.Khan.Model;

namespace Crux.Ingress.Tables;

/// <summary>Makes an ingress node's next table. It does no IO.</summary>
internal sealed class TableRules(NodeId self)
{
    /// <summary>Proctor notices within this time that a store is new or restored, and begins a hold.</summary>
    public static readonly TimeSpan DoubtTime = TimeSpan.FromMinutes(1);

    private Instant? _otherStoreSince;

    public static IEnumerable<TableCertificate> CertificatesIn(IngressTable? table) =>
        table is null ? [] : table.Certificates.Append(table.Authority).OfType<TableCertificate>();

    /// <summary>Null while the node has never seen a signed <c>ingress</c> statement.</summary>
    /// <param name="keys">The private keys that the node has, by reference. A certificate whose key is missing stays as it was.</param>
    public IngressTable? Next(
        IngressIntent source,
        IngressTable? before,
        IReadOnlyDictionary<string, string> keys,
        Instant now
    )
    {
        var (intent, records) = (source.Catalog.Intent, source.Records);
        var isInDoubt = before is not null && IsInDoubt(intent, before, now);
        var statement =
            !isInDoubt && intent.IngressList is { } list && source.Catalog.Signatures.CheckList(list) is null
                ? list.Ingress
                : null;
        if ((statement is null ? before?.Settings : SettingsOf(statement)) is not { } settings)
            return null;
        var addresses = statement is null
            ? before!.Addresses
            : AddressRecords.ForTable(
                intent.IngressList!.Revision,
                settings.Addresses,
                records.Addresses,
                before?.Addresses
            );
        var earlier = CertificatesIn(before).ToDictionary(certificate => certificate.Key);
        var certificates = records.Certificates.Select(it => Join(it.Key, it.Value)).OfType<TableCertificate>();
        var authority = records.Authority is null ? null : Join(IngressKeys.Authority, records.Authority);
        var routes = RouteRules.Choose(source.Catalog, before?.Routes ?? [], isInDoubt);
        return new IngressTable
        {
            Version = IngressKeys.Version,
            StoreId = isInDoubt ? before!.StoreId : intent.Proctor?.StoreId ?? 0,
            StoreGeneration = isInDoubt ? before!.StoreGeneration : intent.Generation,
            Settings = settings,
            Routes = { routes },
            Loads = { TableLoads.Of(routes, source.Catalog) },
            Certificates = { (isInDoubt ? before!.Certificates.UnionBy(certificates, it => it.Key) : certificates) },
            // A store in doubt can't replace the authority, but it gives one to a node that has none, as in a restored site.
            Authority = isInDoubt ? before!.Authority ?? authority : authority ?? before?.Authority,
            Thumbprint = records.Account?.Thumbprint ?? "",
            Draining = intent.Drains.ContainsKey(self),
            Addresses = addresses,
        };

        TableCertificate? Join(string key, StoredCertificate stored) =>
            keys.TryGetValue(stored.Reference, out var text)
                ? new()
                {
                    Key = key,
                    Stored = stored,
                    PrivateKey = text,
                }
                : earlier.GetValueOrDefault(key);
    }

    /// <summary>Whether the table has kept what a new or restored store lacks.</summary>
    public static bool IsOfOtherStore(IntentSnapshot intent, IngressTable table) =>
        intent.StoreHold is not null
        || (intent.Proctor?.StoreId ?? 0, intent.Generation) != (table.StoreId, table.StoreGeneration);

    private static TableSettings SettingsOf(IngressSettings statement) =>
        new()
        {
            HttpPort = statement.HttpPort,
            HttpsPort = statement.HttpsPort,
            Acme = statement.Acme,
            Dns = statement.Dns,
            Email = statement.Email,
            Proxies = { statement.Proxies },
            ProtocolProxies = { statement.ProtocolProxies },
            Addresses = { statement.Addresses },
            TimeoutMs = (long)statement.Timeout.TotalMilliseconds,
        };

    // A lost store must not take the site off the web.
    private bool IsInDoubt(IntentSnapshot intent, IngressTable before, Instant now)
    {
        if (!IsOfOtherStore(intent, before) || intent.StoreHold is not null || intent.Proctor is null)
        {
            _otherStoreSince = null;
            return IsOfOtherStore(intent, before);
        }
        return now - (_otherStoreSince ??= now) < DoubtTime;
    }
}
