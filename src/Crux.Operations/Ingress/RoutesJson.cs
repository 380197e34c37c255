using Crux.Ingress;

namespace Crux.Operations.Ingress;

/// <summary>The answer of <c>crux ingress</c>.</summary>
[AnswerOf("ingress")]
public sealed record RoutesJson(
    string On,
    List<RoutesJson.Node> Nodes,
    List<RoutesJson.Route> Routes,
    List<CertificateJson> Certificates,
    List<RoutesJson.Shared> Addresses
)
{
    public static RoutesJson Of(IngressOverview overview) =>
        new(
            overview.On,
            [
                .. overview.Nodes.Select(node => new Node(
                    node.Name,
                    node.Address,
                    node.HttpPort,
                    node.HttpsPort,
                    node.State
                )),
            ],
            [.. overview.Routes.Select(RouteOf)],
            [.. overview.Certificates.Select(CertificateJson.Of)],
            [.. overview.Addresses.Select(it => new Shared(it.Address, [.. it.Holders], [.. it.Standbys]))]
        );

    private static Route RouteOf(RouteState route) =>
        new(
            route.Host,
            route.Path,
            !route.Plain,
            route.Service,
            route.Serving,
            [.. route.Instances],
            route.Certificate is null ? null : CertificateJson.Of(route.Certificate),
            route.Requests,
            route.Errors,
            Within(route, 0.5),
            Within(route, 0.99),
            route.TcpPort > 0 ? route.TcpPort : null,
            route.Redirect.Length > 0 ? route.Redirect : null,
            [.. route.Options],
            route.Asleep
        );

    // JSON has no infinity, so the last bucket shows its lower bound.
    private static double? Within(RouteState route, double share) =>
        LatencyBuckets.Percentile(route.Latencies, share) is { } bound
            ? Math.Min(bound, LatencyBuckets.Bounds[^2])
            : null;

    public sealed record Node(string Name, string Address, int HttpPort, int HttpsPort, string State);

    public sealed record Shared(string Address, List<string> Holders, List<string> Standbys);

    public sealed record Route(
        string Host,
        string Path,
        bool Tls,
        string Service,
        int Serving,
        List<string> Instances,
        CertificateJson? Certificate,
        long Requests,
        long Errors,
        double? MedianMs,
        double? P99Ms,
        int? TcpPort,
        string? Redirect,
        List<string> Options,
        bool Asleep
    );
}
