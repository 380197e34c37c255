namespace Crux.Khan.Model;

/// <summary>What a <c>port</c> line says after the number, in a private network.</summary>
/// <param name="Published">The port of the node that leads to it; 0 lets the node choose, and null publishes none.</param>
/// <param name="Address">The one IPv4 address of the node on which it is published; empty for all.</param>
public sealed record PortOptions(string Name, bool IsUdp, int? Published, string Address = "")
{
    /// <summary>The IPv6 address of the node on which it is published too; <c>::</c> for all, and empty for none.</summary>
    public string Ipv6Address { get; init; } = "";
}
