namespace Crux.Picket.Networks;

/// <summary>What a <see cref="Planner"/> starts from.</summary>
/// <param name="Services">All that <paramref name="Groups"/> name.</param>
internal sealed record NetworkFacts(
    NodeId Self,
    IReadOnlyList<LocalInstance> Instances,
    IReadOnlyList<NameGroup> Groups,
    IReadOnlyList<UsedService> Services,
    IReadOnlyCollection<Peer> Peers
);
