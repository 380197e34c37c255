using Crux.Intent.Hordes;
using Crux.Node.Systems;

namespace Crux.Hordes.Peers;

/// <summary>What this flock tells a peer about its nodes.</summary>
internal static class OwnContacts
{
    public static PeerContacts Describe(NodeContext node, HordeBook book, HordeRecord peering, bool withNodes)
    {
        var view = node.View.Current;
        var members = view
            .Members.Where(_ => withNodes)
            .OrderBy(it => it.Id != view.Self && !book.Map.Contains(peering.Horde, it.Id))
            .Take(PeerContactRules.MaxNodes)
            .OrderBy(it => it.Id);
        return new()
        {
            Id = peering.Peering.Id,
            Flock = node.Facts.FlockId,
            Horde = peering.Horde,
            Ended = peering.Peering.Removed,
            Nodes = { members.Select(it => new PeerNode { Id = it.Id.ToString(), Address = it.Address.ToString() }) },
        };
    }
}
