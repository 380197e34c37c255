namespace Crux.Khan.Model;

/// <summary>The networks of one list. It expands a service's <c>join</c> lines into the host names that <c>uses</c> would give it.</summary>
/// <param name="members">In the order of the list. Of two with the same name, the first gets it.</param>
public sealed class ListNetworks(IReadOnlyList<NetworkMember> members)
{
    /// <summary>The most <c>uses</c> of one service, with those of its networks. A list with more is refused.</summary>
    public const int MaxNames = 1_000;

    private readonly ILookup<string, int> _placesByNetwork = Enumerable
        .Range(0, members.Count)
        .ToLookup(place => members[place].Network);

    private readonly Dictionary<string, int> _nameCounts = members
        .AggregateBy(member => member.Network, 0, (count, member) => count + member.Names.Count)
        .ToDictionary();

    /// <summary>Those of a list without <c>join</c>.</summary>
    public static ListNetworks None { get; } = new([]);

    /// <summary>In the order of the list.</summary>
    public IReadOnlyList<NetworkMember> Members => members;

    /// <summary>The networks of these statements. A job serves nothing, so no name leads to it.</summary>
    public static ListNetworks Of(IEnumerable<Service> services) =>
        new([
            .. from service in services
            where !service.Program.IsJob
            from line in service.Program.Network.Joins
            where line.Names.Count > 0
            select new NetworkMember(HordeNames.LocalOf(service.Name), line.Network, line.Names),
        ]);

    /// <summary>The host names of a service that lead to services: those of its <c>uses</c> lines, then those of its networks.</summary>
    public IEnumerable<(string Service, string Name)> NamesOf(Service service)
    {
        var network = service.Program.Network;
        var self = HordeNames.LocalOf(service.Name);
        // What the block itself says about a name comes first, so no other member can take that name over.
        var taken = network.Hosts.Select(host => host.Name).Append(network.HostName).ToHashSet();
        taken.UnionWith(service.Program.Container.Names.OfNode);
        // Its own names for itself still lead to its service, or its instances could not reach each other.
        var own = network
            .Hosts.Where(host => host.Address.Length == 0)
            .Select(host => host.Name)
            .Append(network.HostName)
            .ToHashSet();
        own.ExceptWith(network.Hosts.Where(host => host.Address.Length > 0).Select(host => host.Name));
        foreach (var use in network.Names)
        {
            taken.Add(use.Name);
            own.Remove(use.Name);
            yield return use;
        }
        var reached = network
            .Joins.SelectMany(line => _placesByNetwork[line.Network])
            .OrderBy(place => members[place].Service != self)
            .ThenBy(place => place)
            .Select(place => members[place]);
        foreach (var member in reached)
        {
            foreach (var name in member.Names)
            {
                if (taken.Add(name) || (member.Service == self && own.Remove(name)))
                    yield return (member.Service, name);
            }
        }
    }

    /// <summary>Whether a service would have more than <see cref="MaxNames"/>.</summary>
    internal bool HasTooMany(Service service)
    {
        var network = service.Program.Network;
        var room = MaxNames - service.Program.Uses.Count;
        // This sum counts a name once for each network, and spares most lists the expansion.
        var atMost = network.Names.Count + network.Joins.Sum(line => _nameCounts.GetValueOrDefault(line.Network));
        return atMost > room && NamesOf(service).Skip(room).Any();
    }
}
