using Crux.Gateway;

namespace Crux.Picket.Networks;

/// <summary>Decides with which nodes this one talks about its private networks, and when it forgets one. It does no IO.</summary>
internal sealed class PeerTable
{
    private readonly SortedDictionary<NodeId, Peer> _peers = [];

    public IReadOnlyCollection<Peer> All => _peers.Values;

    public void Load(IEnumerable<StoredPeer> stored, long nowMs)
    {
        foreach (var it in stored)
        {
            if (!NodeId.TryParse(it.Node, out var node) || !NetAddress.TryParse(it.Address, out var address))
                continue;
            _peers[node] = new(node, address)
            {
                End = it.End ?? new(),
                Calling = it.Callers is null ? null : new(nowMs) { Heard = it.Callers },
                Called = it.Targets is null ? null : new(nowMs) { Heard = it.Targets },
                ToldIds = [.. it.ToldIds],
            };
        }
    }

    public IEnumerable<StoredPeer> ToStored() =>
        All.Select(peer => new StoredPeer
        {
            Node = peer.Node.ToString(),
            Address = peer.Address.ToString(),
            End = peer.End,
            Callers = peer.Calling?.Heard,
            Targets = peer.Called?.Heard,
            ToldIds = { peer.ToldIds.Order(StringComparer.Ordinal) },
        });

    /// <summary>A node has opened its stream. An earlier one of it ends, and its callers stay until it speaks.</summary>
    public (Peer Peer, LinkSide<CallerState, TargetState> Side) Accept(Member member, long nowMs)
    {
        var peer = PeerOf(member);
        peer.Calling?.Outbox.Complete();
        peer.Calling = new(nowMs) { Heard = peer.Calling?.Heard };
        return (peer, peer.Calling);
    }

    /// <summary>Adds the nodes that have a used service, and drops what is no longer needed or trusted.</summary>
    /// <param name="wanted">The nodes on which the registry shows such services.</param>
    /// <param name="services">The full names of those services.</param>
    public void Update(GroupSnapshot view, IReadOnlySet<NodeId> wanted, IReadOnlySet<string> services, long nowMs)
    {
        foreach (var member in wanted.Select(view.Find).OfType<Member>())
            PeerOf(member).Called ??= new(nowMs);
        foreach (var peer in All.ToList())
        {
            var member = view.Find(peer.Node);
            peer.Address = member?.Address ?? peer.Address;
            peer.IsMissing = member is null ? !view.MayBeUnnamed(peer.Node) : member.Status == MemberStatus.Unreachable;
            peer.IsDead &= peer.IsMissing;
            // The registry drops an instance when it begins to stop, but its connections need the link until it has exited.
            var hasTargets = peer.Called?.Heard?.Targets.Any(it => Planner.IsAmong(it, services)) is true;
            if (!(hasTargets || wanted.Contains(peer.Node)) || HasExpired(peer.Called?.LostMs, nowMs))
                DropCalled(peer);
            if (HasExpired(peer.Calling?.LostMs, nowMs))
                DropCalling(peer);
            if (view.ShutOut.Contains(peer.Node) || peer is { Called: null, Calling: null })
                Forget(peer);
        }
    }

    /// <summary>Whether <see cref="Update"/> would drop something only because time has passed.</summary>
    public bool IsDue(long nowMs) =>
        All.Any(peer => HasExpired(peer.Called?.LostMs, nowMs) || HasExpired(peer.Calling?.LostMs, nowMs));

    /// <summary>Its callers are gone.</summary>
    public static void DropCalling(Peer peer)
    {
        peer.Calling?.Outbox.Complete();
        peer.Calling = null;
    }

    private void Forget(Peer peer)
    {
        DropCalled(peer);
        DropCalling(peer);
        _peers.Remove(peer.Node);
    }

    private static bool HasExpired(long? lostMs, long nowMs) => nowMs - lostMs >= GatewayFacts.MissingMs;

    private static void DropCalled(Peer peer)
    {
        peer.Called?.Outbox.Complete();
        peer.Called = null;
    }

    private Peer PeerOf(Member member) =>
        _peers.GetValueOrDefault(member.Id) ?? (_peers[member.Id] = new(member.Id, member.Address));
}
