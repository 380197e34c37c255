using System.Net;
using Crux.Linux;
using Crux.Machines.Flock;
using Crux.Services.Operator;

namespace Crux.Node.Confab;

/// <summary>Where this node listens, and where it guesses that others are.</summary>
/// <param name="Address">The node's own address.</param>
/// <param name="Neighbourhood">What it probes: its own prefix, narrowed, and the ranges that its operator named. None lies within another.</param>
/// <param name="Contacts">Single addresses that it asks first. None is its own, or comes twice.</param>
public sealed record AddressPlan(NetAddress Address, IReadOnlyList<AddressRange> Neighbourhood, IReadOnlyList<NetAddress> Contacts)
{
    /// <summary>The widest range probed unasked: 1,024 addresses, of IPv4 and of IPv6. Wider is the operator's word.</summary>
    public const int NarrowestGuess = 22;

    /// <inheritdoc cref="NarrowestGuess"/>
    public const int NarrowestGuessV6 = 118;

    private const int SingleV6 = 128;
    private const int PointToPoint = 31;

    // RFC 1918 and RFC 6598.
    private static readonly AddressRange[] PrivateRanges = [new(0x0A00_0000, 8), new(0xAC10_0000, 12), new(0xC0A8_0000, 16), new(0x6440_0000, 10)];

    /// <summary>The most ranges that one node may be given.</summary>
    public const int MaxRanges = 64;

    /// <summary>The networks of this machine's other interfaces. <see cref="Contacts"/> has none in those that are avoided.</summary>
    public IReadOnlyList<OtherNetwork> OtherNetworks { get; init; } = [];

    /// <summary>Plans from this machine's interfaces.</summary>
    /// <param name="address">The operator's choice, or null to take the one address that others can reach; of several the one in <paramref name="ranges"/>, else the one that leads to <paramref name="contacts"/>, else the one that leads out of the machine's network.</param>
    /// <param name="port">The flock's port.</param>
    /// <param name="ranges">CIDRs to probe as well; one that holds the address stands in the place of the guessed prefix.</param>
    /// <param name="contacts">Single addresses to probe as well, with the flock's port where they name none.</param>
    /// <exception cref="ConfabException">There is no such address, or more than one to choose from; the message names them and the option.</exception>
    public static AddressPlan Make(string? address, int port, IEnumerable<string> ranges, IEnumerable<string> contacts) =>
        Make(address, port, ranges, contacts, LocalInterface.List(), LocalInterface.SourceFor);

    internal static AddressPlan Make(
        string? address, int port, IEnumerable<string> ranges, IEnumerable<string> contacts, IReadOnlyList<LocalInterface> interfaces, Func<IPAddress, NetAddress?>? route = null)
    {
        if (port is < 0 or > ushort.MaxValue)
            throw new ConfabException($"{port} is not a port: give --port a number from 1 to 65535.");
        var given = ranges.Select(Parse).ToList();
        var local = address is { Length: > 0 } ? Named(address, interfaces) : TheOnly(interfaces, given, SourcesFor(contacts, route));
        var own = local.Address.WithPort((ushort)port);
        given.ForEach(range => NeedFamily(range.ToString(), range.First, own, "--range"));
        var around = Around(local);
        // A range that holds this node is the operator's word on its neighbourhood, narrower or wider; others come on top of the guess.
        var here = given.Exists(range => range.Contains(local.Address));
        var others = Others(own, contacts);
        var networks = NetworksBeside(local, interfaces, given, others, route);
        return new(own, Widest(here ? given : [around, .. given]), others.FindAll(contact => !OtherNetwork.Forbid(networks, contact))) { OtherNetworks = networks };
    }

    /// <summary>The address that a start would take now in the place of <paramref name="own"/>; null where it is the same, a tunnel's, or the start would fail.</summary>
    internal static NetAddress? FindBetter(NetAddress own, IEnumerable<string> ranges, IEnumerable<string> contacts, IReadOnlyList<LocalInterface> interfaces)
    {
        if (!interfaces.Any(candidate => candidate.Address == own.WithPort(0)))
            return null;
        try
        {
            var planned = Make(null, own.Port, ranges, contacts, interfaces, LocalInterface.SourceFor).Address;
            return planned == own || interfaces.First(candidate => candidate.Address == planned.WithPort(0)) is { IsInner: true } or { IsDown: true } ? null : planned;
        }
        catch (ConfabException)
        {
            return null;
        }
    }

    // The addresses from which the kernel would send to the contacts.
    private static HashSet<NetAddress> SourcesFor(IEnumerable<string> contacts, Func<IPAddress, NetAddress?>? route) =>
        [.. contacts.Take(FlockOptions.MaxContacts).Select(text => ContactAddress.FindProblem(text, out var contact) is null ? route?.Invoke(contact.ToIPAddress()) : null).OfType<NetAddress>()];

    // An address on the loopback interface is meant to be used on every link. A router's other addresses are known to the machines behind it.
    private static List<OtherNetwork> NetworksBeside(
        LocalInterface local, IReadOnlyList<LocalInterface> interfaces, List<AddressRange> ranges, List<NetAddress> contacts, Func<IPAddress, NetAddress?>? route)
    {
        var networks = new List<OtherNetwork>();
        if (local.IsLoopback || !local.Address.IsV4)
            return networks;
        var home = AddressRange.Around(local.Address, Math.Max(local.PrefixLength, AddressRange.ShortestPrefix));
        foreach (var other in interfaces.Where(other => other is { IsLoopback: false, IsInner: false, Address: { IsV4: true, IsLinkLocal: false } } && other.Interface != local.Interface))
        {
            var range = AddressRange.Around(other.Address, Math.Max(other.PrefixLength, AddressRange.ShortestPrefix));
            // The interface may be down, or a more specific route may lead through the node's own.
            var hosts = contacts.Where(range.Contains).DefaultIfEmpty(range.At(range.At(1, 0) == other.Address ? 2u : 1u, 0));
            if (!Overlap(range, home) && !hosts.Any(host => range.Contains(host) && route?.Invoke(host.ToIPAddress()) == local.Address))
                networks.Add(new(other.Interface, other.Address, range, contacts.Exists(range.Contains) || ranges.Exists(given => Overlap(given, range)), IsAvoided: !other.Forwards));
        }
        return networks;
    }

    private static bool Overlap(AddressRange one, AddressRange other) => one.Contains(other.First) || other.Contains(one.First);

    // DHCPv6, some clouds and routed racks hand out single addresses, and say nothing of who is near. Beside a public one of IPv4 are strangers.
    private static AddressRange Around(LocalInterface local)
    {
        if (local.PrefixLength >= PointToPoint && Array.Exists(PrivateRanges, range => range.Contains(local.Address)))
            return AddressRange.Around(local.Address, NarrowestGuess);
        if (local.Address.IsV4)
            return AddressRange.Around(local.Address, Math.Max(local.PrefixLength, NarrowestGuess));
        var isWhole = local.PrefixLength == SingleV6 && !local.IsLoopback;
        return AddressRange.Around(local.Address, isWhole ? NarrowestGuessV6 : Math.Max(local.PrefixLength, NarrowestGuessV6));
    }

    // Machines with both have IPv4 in common with those that have it alone. Bridges of containers and tunnels come up when they like, and a node that has run for months must
    // start again: at the address that leads out, and not at a bridge's where the card has lost its own for a while.
    private static LocalInterface TheOnly(IReadOnlyList<LocalInterface> interfaces, List<AddressRange> given, HashSet<NetAddress> towardsContacts)
    {
        var usable = interfaces.Where(candidate => !candidate.IsLoopback && !candidate.Address.IsLinkLocal && (!candidate.IsInner || candidate.IsWayOut)).ToList();
        // Where the others are looked for, they look for this one.
        if (usable.FindAll(candidate => given.Exists(range => range.Contains(candidate.Address))) is [_, ..] within)
            usable = within;
        // Routed racks keep a machine's address on the loopback interface.
        else if (interfaces.Where(candidate => candidate is { IsLoopback: true, Address.IsLoopback: false } && given.Exists(range => range.Contains(candidate.Address))).ToList() is [_, ..] routed)
            usable = routed;
        if (usable.FindAll(candidate => towardsContacts.Contains(candidate.Address)) is [_, ..] leading)
            usable = leading;
        if (usable.Exists(candidate => !candidate.IsDown))
            usable.RemoveAll(candidate => candidate.IsDown);
        if (usable.Exists(candidate => candidate.Address.IsV4))
            usable.RemoveAll(candidate => !candidate.Address.IsV4);
        if (usable.Count > 1 && usable.Count(candidate => candidate.IsWayOut) == 1)
            usable.RemoveAll(candidate => !candidate.IsWayOut);
        return usable.Count switch
        {
            1 => usable[0],
            0 => throw new ConfabException(
                "No interface has an address that others could reach: bring one up, or give --address (a 127.x.y.z will do for a flock within this machine)."),
            _ => throw new ConfabException($"Several addresses could be this node's: {string.Join(", ", usable)}. Choose with --address."),
        };
    }

    private static LocalInterface Named(string address, IReadOnlyList<LocalInterface> interfaces)
    {
        var others = interfaces.Where(candidate => candidate.Address.IsV4 || !candidate.Address.IsLinkLocal);
        if (!IPAddress.TryParse(address, out var ip))
            throw new ConfabException($"'{address}' is not an address: give --address one of {string.Join(", ", others)}.");
        if (!NetAddress.IsSpelledOut(ip, address))
            throw new ConfabException($"'{address}' is not an address in full: write all four numbers, without leading zeros. Give Crux:Address or --address one of {string.Join(", ", others)}.");
        var parsed = NetAddress.From(ip, 0);
        if (!NetAddress.IsPlain(ip))
            throw new ConfabException($"{address} is an IPv6 address of one link, or an IPv4 address in the form of one: give --address one of {string.Join(", ", others)}.");
        foreach (var candidate in interfaces)
        {
            if (candidate.Address == parsed)
                return candidate;
        }
        foreach (var candidate in interfaces)
        {
            // All of 127.0.0.0/8 is this machine's own, though the interface lists one address of it.
            if (candidate.IsLoopback && parsed.IsV4 && candidate.Address.IsV4 && parsed.IsLoopback)
                return candidate with { Address = parsed };
        }
        throw new ConfabException($"{address} is not an address of this machine: give --address one of {string.Join(", ", others)}.");
    }

    private static AddressRange Parse(string text) =>
        AddressRange.TryParse(text, out var range) ? range : throw new ConfabException($"'{text}' is not a range of addresses for --range: {AddressRange.Form}.");

    private static void NeedFamily(string text, NetAddress other, NetAddress own, string flag)
    {
        if (other.IsV4 != own.IsV4)
            throw new ConfabException($"'{text}' is {other.FamilyName}, and this node has the {own.FamilyName} address {own.ToIPAddress()}: a flock speaks one of the two. Choose with --address, or give another {flag}.");
    }

    private static List<AddressRange> Widest(List<AddressRange> ranges)
    {
        var kept = new List<AddressRange>();
        // Members share a sweep by counting through this list: the same ranges must stand in the same order.
        foreach (var range in ranges.OrderBy(range => range.PrefixLength).ThenBy(range => range.First))
        {
            if (!kept.Exists(wider => wider.Contains(range.First)))
                kept.Add(range);
        }
        return kept.Count <= MaxRanges ? kept : throw new ConfabException($"{kept.Count} ranges are too many: give at most {MaxRanges}, wider ones.");
    }

    // One list of contacts may serve all machines: each leaves out itself.
    private static List<NetAddress> Others(NetAddress own, IEnumerable<string> contacts)
    {
        var kept = new SortedSet<NetAddress>();
        foreach (var text in contacts)
        {
            if (ContactAddress.FindProblem(text, out var contact) is { } problem)
                throw new ConfabException(problem);
            NeedFamily(text, contact, own, "--contact");
            contact = contact.Port == 0 ? contact.WithPort(own.Port) : contact;
            if (contact != own)
                kept.Add(contact);
        }
        return kept.Count <= FlockOptions.MaxContacts
            ? [.. kept]
            : throw new ConfabException($"{kept.Count} contacts are too many: give at most {FlockOptions.MaxContacts}. One of them that answers is enough; a --range covers many.");
    }
}
