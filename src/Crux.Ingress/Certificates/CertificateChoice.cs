using Crux.Khan;

namespace Crux.Ingress.Certificates;

/// <summary>Chooses among the stored certificates. Immutable, and it does no IO.</summary>
internal sealed class CertificateChoice(IEnumerable<TableCertificate> certificates)
{
    private readonly ILookup<string, TableCertificate> _byName = certificates
        .SelectMany(it => it.Stored.Names.Select(name => (name, it)))
        .ToLookup(pair => pair.name, pair => pair.it);

    public static bool IsGiven(TableCertificate certificate) =>
        certificate.Key.StartsWith(IngressKeys.Given, StringComparison.Ordinal);

    /// <summary>
    /// A valid one before any other, then an operator's, then one that has the name itself before a wildcard, then the one that was put last.
    /// Null if none covers the name.
    /// </summary>
    public TableCertificate? Find(string name, DateTimeOffset now) =>
        _byName[name]
            .Concat(_byName[HostNames.WildcardOf(name) ?? ""])
            .MaxBy(it =>
                (
                    IsValid(it.Stored, now),
                    IsGiven(it),
                    it.Stored.Names.Contains(name),
                    it.Stored.PutUnixMs,
                    it.Stored.NotAfterUnixMs
                )
            );

    private static bool IsValid(StoredCertificate stored, DateTimeOffset now) =>
        now.ToUnixTimeMilliseconds() is var unixMs
        && stored.NotBeforeUnixMs <= unixMs
        && unixMs < stored.NotAfterUnixMs;
}
