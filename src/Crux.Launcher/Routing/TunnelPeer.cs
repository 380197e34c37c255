using Crux.Launcher.Networks;
using Google.Protobuf;

namespace Crux.Launcher.Routing;

/// <summary>Another node, as a WireGuard device knows it.</summary>
/// <param name="Ranges">The addresses that are behind it.</param>
internal sealed record TunnelPeer(ByteString Key, string Endpoint, IEnumerable<InstanceRange> Ranges);
