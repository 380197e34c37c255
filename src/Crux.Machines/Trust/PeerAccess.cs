namespace Crux.Machines.Trust;

/// <summary>What a horde lets one of its peers call.</summary>
/// <param name="Group">The group of the peer's callers.</param>
/// <param name="Exports">Apis; none once the peering has ended.</param>
/// <param name="IsForeign">Whether it is in another flock. No rule can then allow more than the exports.</param>
public sealed record PeerAccess(string Group, IReadOnlyList<string> Exports, bool IsForeign);
