using Crux.Node.Systems;
using Crux.Placement.Dean;

namespace Crux.Placement.Proctor;

/// <summary>The entries of dean and proctor in a node's list of systems.</summary>
public static class PlacementSystems
{
    /// <summary>Comes after manifests, pastiche and picket.</summary>
    public static SystemEntry Dean { get; } = new("dean", DeanSystem.Create);

    /// <summary>Comes after hordes, muster and <see cref="Dean"/>.</summary>
    public static SystemEntry Proctor { get; } = new("lists", ProctorSystem.Create);
}
