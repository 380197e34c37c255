using Crux.Ingress.Policies;

namespace Crux.Ingress.Serving;

/// <summary>What a gateway has made of one table. Immutable.</summary>
internal sealed record Site(
    IngressTable Table,
    RouteTable<ServedRoute> Routes,
    ForwardedHeaders Forwarded,
    ServedCertificates Certificates
)
{
    public TimeSpan Timeout { get; } = TimeSpan.FromMilliseconds(Table.Settings.TimeoutMs);

    /// <summary>By port.</summary>
    public required IReadOnlyDictionary<int, ServedRoute> TcpRoutes { get; init; }

    /// <summary>Those of the services that follow their requests.</summary>
    public IReadOnlyList<BackendSet> Measured { get; init; } = [];

    /// <summary>The peers whose connections begin with a header of the PROXY protocol.</summary>
    public AddressRanges ProtocolProxies { get; } = new(Table.Settings.ProtocolProxies);

    /// <summary>The host of a name's routes, if one of them has TLS; otherwise null.</summary>
    public string? FindSecureHost(string name) =>
        Routes.FindHost(name) is { } host && Routes.RoutesOf(host).Any(it => !it.Route.Plain) ? host : null;
}
