namespace Crux.Khan.Model;

/// <summary>One <c>route</c> line: which requests the ingress sends to a service.</summary>
/// <param name="Host">As <see cref="HostNames.TryNormalize"/> gives it.</param>
/// <param name="Path">A prefix of whole segments, without a final slash; empty for all paths.</param>
/// <param name="IsPlain">Whether it is served without TLS.</param>
/// <param name="Port">The name of a port; empty for the first, or for a service with the Crux library.</param>
public sealed record RouteLine(string Host, string Path, bool IsPlain, string Port)
{
    /// <summary>The port of the ingress nodes whose connections it takes; 0 for a route of HTTP.</summary>
    public int TcpPort { get; private init; }

    public RouteOptions Options { get; init; } = RouteOptions.None;

    /// <summary>The route as a list writes it.</summary>
    public string Text => $"{(IsPlain && TcpPort == 0 ? "http://" : "")}{Host}{Path}";

    /// <summary>Its host is a text such as <c>tcp 1883</c>, which no request can name. So a port is claimed as a host is.</summary>
    public static RouteLine OfTcp(int number, string port) =>
        new($"tcp {number}", "", IsPlain: true, port) { TcpPort = number };
}
