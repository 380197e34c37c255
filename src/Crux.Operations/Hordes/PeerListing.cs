namespace Crux.Operations.Hordes;

/// <summary>The peers of one horde.</summary>
public sealed record PeerListing(string Horde, PeersJson Peers);
