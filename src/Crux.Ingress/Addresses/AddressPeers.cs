namespace Crux.Ingress.Addresses;

/// <summary>What one node has lately heard from the others about a shared address. It does no IO.</summary>
/// <remarks>Only nodes that have the key get in, so the ingress nodes are its limit.</remarks>
internal sealed class AddressPeers
{
    /// <summary>A holder that is silent for so long has lost the address. It has missed five messages.</summary>
    public static readonly TimeSpan Silence = TimeSpan.FromSeconds(1);

    /// <summary>A claim counts for so long.</summary>
    private static readonly TimeSpan ClaimMemory = TimeSpan.FromMilliseconds(400);

    /// <summary>A node says that it hears others for so long after a message.</summary>
    private static readonly TimeSpan HearingTime = TimeSpan.FromSeconds(2);

    /// <summary>A holder that hears nobody for so long, although the others answer it, may not hear clients either.</summary>
    private static readonly TimeSpan DeafTime = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan Memory = TimeSpan.FromSeconds(10);

    private readonly SortedDictionary<NodeId, Peer> _peers = [];

    public void Note(Instant now, AddressMessage message)
    {
        var before = _peers.GetValueOrDefault(message.Node);
        var isHolding = message.Role == AddressRole.Holding;
        // After a silence, it has had no chance to hear an answer.
        var earlierDeafness = before is not null && now - before.At < Silence ? before.DeafSince : null;
        var deafSince = isHolding && !message.HearsOthers ? earlierDeafness ?? now : (Instant?)null;
        _peers[message.Node] = new(message, now, deafSince);
    }

    public void Forget(Instant now)
    {
        foreach (var node in _peers.Where(it => now - it.Value.At >= Memory).Select(it => it.Key).ToList())
            _peers.Remove(node);
    }

    public bool HearsAny(Instant now) => _peers.Values.Any(peer => now - peer.At < HearingTime);

    public IEnumerable<AddressMessage> ListHolders(Instant now) => Holders(now).Select(peer => peer.Last);

    /// <summary>Without the deaf ones.</summary>
    public IEnumerable<AddressMessage> ListSoundHolders(Instant now) =>
        Holders(now).Where(peer => !peer.IsDeaf).Select(peer => peer.Last);

    public IEnumerable<AddressMessage> ListClaims(Instant now) =>
        _peers
            .Values.Where(peer => peer.Last.Role == AddressRole.Claiming && now - peer.At < ClaimMemory)
            .Select(peer => peer.Last);

    /// <summary>Whether the address was one of ours just now, so that a machine that still answers for it is no stranger.</summary>
    /// <remarks>A deaf holder does not count. It may serve well, behind a firewall that drops only these messages.</remarks>
    public bool KnowsLastHolder(Instant now) =>
        _peers.Values.Any(peer => peer.Last.Role is AddressRole.Holding or AddressRole.Released)
        && !Holders(now).Any(peer => peer.IsDeaf);

    private IEnumerable<Peer> Holders(Instant now) =>
        _peers.Values.Where(peer => peer.Last.Role == AddressRole.Holding && now - peer.At < Silence);

    private sealed record Peer(AddressMessage Last, Instant At, Instant? DeafSince)
    {
        public bool IsDeaf => DeafSince is { } since && At - since >= DeafTime;
    }
}
