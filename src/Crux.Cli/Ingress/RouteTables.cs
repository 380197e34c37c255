using Crux.Cli.Text;
using Crux.Ingress;
using Crux.Operations;

namespace Crux.Cli.Ingress;

/// <summary>Writes routes to a terminal.</summary>
internal static class RouteTables
{
    private const int MaxInstancesShown = 3;

    public static void WriteRoutes(Terminal terminal, IReadOnlyList<RouteState> routes)
    {
        string[] columns = ["ROUTE", "SERVICE", "INSTANCES", "CERTIFICATE", "REQUESTS", "5XX", "MEDIAN", "P99"];
        var hasOptions = routes.Any(route => route.Options.Count > 0);
        var table = new TextTable(hasOptions ? [.. columns, "OPTIONS"] : columns);
        foreach (var route in routes)
        {
            Cell[] cells =
            [
                new Cell(
                    route.TcpPort > 0 ? route.Host : $"{(route.Plain ? "http" : "https")}://{route.Host}{route.Path}",
                    Tone.Strong
                ),
                route.Service,
                route.Redirect.Length > 0 ? $"redirects to {route.Redirect}" : InstancesOf(route),
                Describe(route.Certificate),
                Words.Number((ulong)route.Requests),
                Words.Number((ulong)route.Errors),
                Within(route, 0.5),
                Within(route, 0.99),
            ];
            table.Add(
                hasOptions ? [.. cells, route.Options.Count > 0 ? string.Join(", ", route.Options) : "-"] : cells
            );
        }
        table.Write(terminal);
    }

    public static Cell Describe(CertificateState? certificate)
    {
        if (certificate is null)
            return "-";
        var served = certificate.Source switch
        {
            "flock" => "the flock's own",
            "given" => $"given, until {DayOf(certificate.NotAfterUnixMs)}",
            _ => $"until {DayOf(certificate.NotAfterUnixMs)}",
        };
        return certificate.Problem.Length > 0 ? new Cell($"{served}; the order fails", Tone.Bad)
            : certificate.Ordering ? new Cell($"{served}; ordering", Tone.Warn)
            : served;
    }

    public static string DayOf(long unixMs) => Words.At(unixMs)[..10];

    private static Cell InstancesOf(RouteState route) =>
        route.Asleep ? "asleep"
        : route.Serving == 0 ? new Cell("none serves", Tone.Bad)
        : string.Join(", ", route.Instances.Take(MaxInstancesShown))
            + (route.Serving > MaxInstancesShown ? $" and {route.Serving - MaxInstancesShown} more" : "");

    private static string Within(RouteState route, double share) =>
        LatencyBuckets.Percentile(route.Latencies, share) switch
        {
            null => "-",
            double.PositiveInfinity => $"> {LatencyBuckets.Bounds[^2]} ms",
            var bound => $"< {bound} ms",
        };
}
