using System.Collections.Immutable;

namespace Crux.Khan.Planning;

/// <summary>The <c>apart from</c> rules of all services in both directions, and the nodes that each service is on. Immutable.</summary>
internal sealed record Separations
{
    private static readonly ImmutableSortedSet<string> Nobody = ImmutableSortedSet.Create<string>(
        StringComparer.Ordinal
    );

    public static Separations None { get; } = new();

    private ImmutableDictionary<string, Entry> Entries { get; init; } = ImmutableDictionary<string, Entry>.Empty;

    /// <summary>For each service, the services whose statements name it.</summary>
    private ImmutableDictionary<string, ImmutableSortedSet<string>> NamedBy { get; init; } =
        ImmutableDictionary<string, ImmutableSortedSet<string>>.Empty;

    /// <summary>Replaces what is known of a service.</summary>
    /// <param name="nodes">Where it has an instance or storage, whatever its plan says.</param>
    public Separations With(string service, IReadOnlyList<string> apartFrom, IReadOnlyList<NodeId> nodes)
    {
        var namedBy = NamedBy;
        var before = ApartFrom(service);
        foreach (var other in before.Except(apartFrom))
        {
            var rest = namedBy[other].Remove(service);
            namedBy = rest.IsEmpty ? namedBy.Remove(other) : namedBy.SetItem(other, rest);
        }
        foreach (var other in apartFrom.Except(before))
            namedBy = namedBy.SetItem(other, namedBy.GetValueOrDefault(other, Nobody).Add(service));
        var isEmpty = apartFrom.Count + nodes.Count == 0;
        return new()
        {
            Entries = isEmpty ? Entries.Remove(service) : Entries.SetItem(service, new(apartFrom, nodes)),
            NamedBy = namedBy,
        };
    }

    /// <summary>The services with which one shares no node, each with the rule as <c>crux why</c> shows it.</summary>
    public IEnumerable<(string Service, string Rule)> Of(string service)
    {
        var own = ApartFrom(service);
        foreach (var other in own)
            yield return (other, $"apart from {HordeNames.LocalOf(other)}");
        foreach (var other in NamedBy.GetValueOrDefault(service, Nobody).Except(own))
            yield return (other, $"{HordeNames.LocalOf(other)} runs apart from {HordeNames.LocalOf(service)}");
    }

    public IReadOnlyList<NodeId> NodesOf(string service) => Entries.GetValueOrDefault(service)?.Nodes ?? [];

    private IReadOnlyList<string> ApartFrom(string service) => Entries.GetValueOrDefault(service)?.ApartFrom ?? [];

    private sealed record Entry(IReadOnlyList<string> ApartFrom, IReadOnlyList<NodeId> Nodes);
}
