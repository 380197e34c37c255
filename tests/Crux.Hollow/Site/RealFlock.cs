namespace Crux.Hollow.Site;

/// <summary>The real nodes, as their elected leader sees them. Hollow nodes take their view from this.</summary>
internal sealed record RealFlock(
    string Uuid,
    string Leader,
    ulong Lineage,
    ulong Term,
    string[] Voters,
    RealFlock.Node[] Members
)
{
    internal sealed record Node(string Id, string Name, string Address, uint Incarnation, string Rack);
}
