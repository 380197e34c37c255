using Crux.Machines.Flock;
using Crux.Machines.Flock.Authority;
using Crux.Machines.Flock.Election;
using Crux.Machines.Flock.Events;
using Crux.Machines.Flock.Membership;

namespace Crux.Services.Operator;

/// <summary>What a node knows of its flock beyond the members: how it is sealed, who is near that does not belong, where it looks.</summary>
/// <param name="Sealing">How the sealing stands.</param>
/// <param name="Foreigners">Other flocks of the same secret, the last met last.</param>
/// <param name="Unread">From where datagrams came that could not be used, the last heard first.</param>
/// <param name="Ranges">Where this node looks for others.</param>
/// <param name="Port">The port there.</param>
/// <param name="Orders">The operator's orders that it remembers.</param>
/// <param name="Attributes">What this node says of itself.</param>
/// <param name="Clones">Copies of members that were put aside and are not known to be cured, the last found last.</param>
/// <param name="ReadAt">The node's clock when this was read; <see cref="UnreadSource.LastAt"/> compares to it.</param>
public sealed record FlockStanding(
    SealStatus Sealing, IReadOnlyList<ForeignSighting> Foreigners, IReadOnlyList<UnreadSource> Unread, IReadOnlyList<AddressRange> Ranges, ushort Port, int Orders,
    IReadOnlyDictionary<string, string> Attributes, IReadOnlyList<CloneSighting> Clones, Instant ReadAt)
{
    /// <summary>Copies warned of at a time: an operator cures one after the other.</summary>
    private const int MaxClones = 8;

    /// <summary>And for how long: one that was switched off is as silent as one that waits to be cured.</summary>
    private static readonly TimeSpan CloneWarning = TimeSpan.FromHours(1);

    /// <summary>The addresses of <see cref="Foreigners"/> and <see cref="Unread"/> at which an alive member is now, with a name here or without.</summary>
    public IReadOnlyList<NetAddress> Inhabited { get; init; } = [];

    /// <summary>Single addresses at which this node looks for others as well.</summary>
    public IReadOnlyList<NetAddress> Contacts { get; init; } = [];

    /// <summary>The networks of this machine's other interfaces, as they were when the node started.</summary>
    public IReadOnlyList<OtherNetwork> OtherNetworks { get; init; } = [];

    /// <summary>Why this node was put aside; null while it is a member in its own right.</summary>
    public string? Aside { get; init; }

    /// <summary>Why the flock evicted this node, and what lets it in again; null while it is a member.</summary>
    public string? Evicted { get; init; }

    /// <summary>The other nodes that wait out a long probation, as this one sees it.</summary>
    public IReadOnlyList<KeptOut> KeptOut { get; init; } = [];

    /// <summary>What ails this node, be it a member or not.</summary>
    public FlockCondition Condition { get; init; } = FlockCondition.Well;

    /// <summary>How the election stands at this node; null where there is none.</summary>
    public ElectionReport? Election { get; init; }

    /// <summary>Whether this node has lost the flock's elected leader, and the voters that could elect another.</summary>
    public bool LacksMajority => Election is { UnledSince: not null } election && (election.LacksMajority || election.Voters.IsEmpty);

    /// <summary>What holds here by former operators' orders, and not everywhere.</summary>
    public DisownedOrders Disowned { get; init; } = DisownedOrders.None;

    /// <summary>The sequence of the newest order about operators; 0 where there is none.</summary>
    public ulong RosterSequence { get; init; }

    /// <summary>The same about rules, whether their set has come or not.</summary>
    public ulong RulesSequence { get; init; }

    /// <summary>The copies to warn of.</summary>
    public IEnumerable<CloneSeen> RecentClones => Clones.Where(seen => ReadAt - seen.At < CloneWarning).TakeLast(MaxClones).Select(seen => seen.Copy);

    /// <summary>Whether an alive member is where something foreign or unread came from. Then that is no sign: it has the keys now.</summary>
    public bool HasMemberAt(NetAddress address, GroupSnapshot view) =>
        view.Members.FirstOrDefault(member => member.Address == address) is { } named ? named.Status == MemberStatus.Alive : Inhabited.Contains(address);

    /// <summary>Whether what is unread from there was a machine's doctor. That asks from a new port each time, and from the flock's too, which alone tells whether it is cured.</summary>
    public bool IsDoctorAt(NetAddress address) =>
        address.Port != Port && Unread.Any(source => source.From == address && source.Count <= ProbeResult.Hellos) && Unread.Any(source => source.From == address.WithPort(Port));

    /// <summary>Foreign flocks that are foreign still: one may have been absorbed since, and its nodes be members.</summary>
    public IEnumerable<ForeignSighting> ForeignersIn(GroupSnapshot view) =>
        Foreigners.Where(foreigner => (foreigner.Uuid == 0 || foreigner.Uuid != Sealing.Uuid) && !HasMemberAt(foreigner.At, view));

    /// <summary>What this node could not have on its disk yet, and why: it takes no part in what depends on it.</summary>
    public IReadOnlyList<string> NotWritten { get; init; } = [];

    /// <summary>Why this node's datagrams don't leave its machine; null where they do.</summary>
    public SendRefusal? NotSent { get; init; }

    /// <summary>Of a host that has no flock of its own.</summary>
    public static FlockStanding None { get; } = new(new SealStatus(0, 0, "", 0), [], [], [], 0, 0, new SortedDictionary<string, string>(StringComparer.Ordinal), [], default);
}
