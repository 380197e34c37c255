using System.Diagnostics.CodeAnalysis;
using Crux.Node.Systems;

namespace Crux.Placement.Hordes;

/// <summary>What two peers tell each other about their nodes.</summary>
internal static class PeerContactRules
{
    /// <summary>A larger flock names the horde's nodes first. The others can't call the peer or be called by it.</summary>
    private const int MaxNodes = 2_048;

    public static bool IsValid([NotNullWhen(true)] PeerContacts? contacts) =>
        contacts is { Nodes.Count: <= MaxNodes } && HordeNames.Holds(contacts.Horde) && contacts.Flock.Split('/') is [var bloc, var flock] && NameRules.Holds(bloc) && NameRules.Holds(flock)
        && contacts.Nodes.All(node => HordeFormat.IsId(node.Id) && NetAddress.TryParse(node.Address, out _));

    public static PeerContacts Describe(NodeContext node, HordeBook book, HordeRecord peering, bool withNodes)
    {
        var view = node.View.Current;
        var members = view.Members.Where(_ => withNodes).OrderBy(it => it.Id != view.Self && !book.Map.Contains(peering.Horde, it.Id)).Take(MaxNodes).OrderBy(it => it.Id);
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
