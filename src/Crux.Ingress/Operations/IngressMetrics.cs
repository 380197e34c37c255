using System.Diagnostics.Metrics;
using System.Globalization;
using Crux.Ingress.Certificates;
using Crux.Ingress.Serving;
using Crux.Ingress.Tables;

namespace Crux.Ingress.Operations;

/// <summary>The instruments of an ingress node. Their names are a contract: see docs/guides/ingress.md.</summary>
internal sealed class IngressMetrics : IDisposable
{
    private readonly Meter _meter = new("Crux.Ingress");
    private readonly TableDriver _tables;
    private readonly Totals _totals;

    public IngressMetrics(TableDriver tables, Totals totals, TimeProvider time)
    {
        _tables = tables;
        _totals = totals;
        _meter.CreateObservableCounter(
            "crux.ingress.requests",
            ListRequests,
            "{request}",
            "Requests by route and class of status."
        );
        _meter.CreateObservableCounter(
            "crux.ingress.latency.bucket",
            ListLatencies,
            "{request}",
            "Requests whose answer began within 'le' seconds."
        );
        _meter.CreateObservableGauge(
            "crux.ingress.certificate.expiry",
            () => ListExpiries(time.GetUtcNow()),
            "s",
            "The time until a host's certificate expires."
        );
    }

    public void Dispose() => _meter.Dispose();

    private static KeyValuePair<string, object?> Tag(string key, string value) => new(key, value);

    private IEnumerable<(KeyValuePair<string, object?>[] Tags, RouteReport Report)> ListCounted() =>
        from route in _tables.Table?.Routes.Append(new()) ?? []
        let report = _totals.Of(RouteCounter.NameOf(route))
        where report is not null
        select (new[] { Tag("crux.route", route.Host + route.Path), Tag("crux.service", route.Service) }, report);

    private IEnumerable<Measurement<long>> ListRequests() =>
        ListCounted()
            .SelectMany(it =>
                it.Report.Statuses.Index()
                    .Where(status => status.Item > 0)
                    .Select(status => new Measurement<long>(
                        status.Item,
                        [.. it.Tags, Tag("crux.status", $"{status.Index + 1}xx")]
                    ))
            );

    private IEnumerable<Measurement<long>> ListLatencies() =>
        ListCounted()
            .SelectMany(it =>
                LatencyBuckets.Bounds.Select(
                    (bound, at) =>
                    {
                        var seconds = double.IsFinite(bound)
                            ? (bound / 1e3).ToString(CultureInfo.InvariantCulture)
                            : "+Inf";
                        return new Measurement<long>(
                            it.Report.Latencies.Take(at + 1).Sum(),
                            [.. it.Tags, Tag("le", seconds)]
                        );
                    }
                )
            );

    private IEnumerable<Measurement<double>> ListExpiries(DateTimeOffset now)
    {
        var table = _tables.Table ?? new();
        var choice = new CertificateChoice(table.Certificates);
        return from host in table.Routes.Where(route => !route.Plain).Select(route => route.Host).Distinct()
            let served = choice.Find(host, now)
            where served is not null
            select new Measurement<double>(
                (served.Stored.NotAfterUnixMs - now.ToUnixTimeMilliseconds()) / 1e3,
                Tag("crux.host", host)
            );
    }
}
