namespace Crux.Khan.Model;

/// <summary>What a <c>port</c> line says after the number, in a private network.</summary>
/// <param name="Published">The port of the node that leads to it; 0 lets the node choose, and null publishes none.</param>
public sealed record PortOptions(string Name, bool IsUdp, int? Published);
