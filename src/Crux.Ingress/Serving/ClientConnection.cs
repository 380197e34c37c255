using System.Net;

namespace Crux.Ingress.Serving;

/// <summary>What every request of one connection needs to know about it. It is a feature of the connection.</summary>
/// <param name="LocalAddress">The node's address that the client has called. It names the host of a client that sends none with TLS.</param>
internal sealed record ClientConnection(IPAddress Address, IPAddress LocalAddress, bool IsTls)
{
    public string Text { get; } = $"{Address}";
}
