using Crux.Machines.Flock.Authority;
using Crux.Machines.Trust;

namespace Crux.Intent.Hordes;

/// <summary>Judges the records of hordes by the flock's present operators. A record counts only while its signer may sign it.</summary>
public sealed class HordeAuthority(HordeBook book, string flockId, Func<Id128, OperatorRole> roleOf)
{
    /// <summary>The records.</summary>
    public HordeBook Book => book;

    /// <summary>Whether an operator of the flock with the role trust signed it, or an admin of its horde if it is a peering or a lesser grant.</summary>
    public bool Accepts(HordeDocument document) =>
        document.IsSignedFor(flockId) && MaySign(document.Signer, document.Record);

    /// <summary>What a key may do in a horde.</summary>
    public HordeRights RightsOf(Id128 key, string horde) =>
        GrantsOf(key, horde)
            .Where(Accepts)
            .Aggregate(HordeRights.None, (all, it) => all | HordeFormat.Roles[it.Record.Grant.Role]);

    /// <summary>The flock's roles, in which those with <paramref name="needed"/> in the horde have the role operate.</summary>
    public Func<Id128, OperatorRole> RolesIn(string horde, HordeRights needed) =>
        key =>
            roleOf(key) is var role && role < OperatorRole.Operate && (RightsOf(key, horde) & needed) != 0
                ? OperatorRole.Operate
                : role;

    /// <summary>What the peers of each horde may call.</summary>
    public ILookup<string, PeerAccess> ListAccess() =>
        book
            .Peers.SelectMany(peers => peers)
            .ToLookup(
                peer => peer.Horde,
                peer => new PeerAccess(peer.Group, IsActive(peer) ? peer.Peering.Exports : [], !peer.IsInThisFlock)
            );

    public bool MaySign(Id128 key, HordeRecord record) =>
        roleOf(key) >= OperatorRole.Trust
        || (
            record is { Peering: not null } or { Grant.Role: not "admin" }
            && GrantsOf(key, record.Horde).Any(it => it.Record.Grant.Role == "admin" && Accepts(it))
        );

    public bool IsActive(Peer peer) => IsOpen(peer) && (!peer.IsInThisFlock || OtherSideOf(peer) is not null);

    /// <summary>For a peer in this flock; null once that side has ended.</summary>
    public Peer? OtherSideOf(Peer peer) =>
        book.Peers[peer.Contacts!.Horde]
            .FirstOrDefault(other =>
                other.IsInThisFlock
                && other.Peering.Id == peer.Peering.Id
                && other.Contacts!.Horde == peer.Horde
                && IsOpen(other)
            );

    /// <summary>Why nothing may be started in a horde, with what to do and no full stop; null if all is well.</summary>
    public string? FindProblem(string horde) =>
        horde.Length == 0 ? null
        : !book.Hordes.TryGetValue(horde, out var settings) ? $"there is no horde '{horde}'. See 'crux horde list'"
        : !Accepts(settings)
            ? $"no present operator has signed the horde '{horde}'. Review it, and sign it with 'crux horde set {horde}'"
        : UnsignedNodes.Find(it => book.Map.Matches(horde, it.Values)) is { } node
            ? $"no present operator has signed the attributes of a node of the horde '{horde}'. Review them, and sign them with 'crux node assign {node.NodeId}'"
        : null;

    private List<AssignedAttributes> UnsignedNodes =>
        field ??= [.. book.Nodes.Values.Where(it => !Accepts(it)).Select(it => it.Record.Node)];

    private bool IsOpen(Peer peer) =>
        peer is { Peering.Removed: false, Contacts.Ended: false } && Accepts(peer.Document);

    private IEnumerable<HordeDocument> GrantsOf(Id128 key, string horde) =>
        horde.Length == 0
            ? []
            : book.Grants[key.ToString()]
                .Where(it => it.Record.Horde == horde || it.Record.Horde == HordeKeys.AllHordes);
}
