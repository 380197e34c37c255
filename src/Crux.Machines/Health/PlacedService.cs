namespace Crux.Machines.Health;

/// <summary>What proctor knows of a service and the registry can't: how many instances it should have, and which are missing.</summary>
public sealed record PlacedService(int Serving, int Wanted, bool IsCrashing)
{
    /// <summary>The instances that have failed, by their place.</summary>
    public IReadOnlyList<PlaceGap> Failed { get; init; } = [];

    /// <summary>The other instances that don't serve: they have no node, or are starting. Null if there are none.</summary>
    public PlaceGap? Awaited { get; init; }

    /// <summary>Whether no node can take some of its instances.</summary>
    public bool LacksNodes { get; init; }

    /// <summary>The dashboard's word for a service that is neither up nor down altogether; otherwise empty.</summary>
    internal string Condition =>
        IsCrashing ? "crashing"
        : Serving > 0 && Serving < Wanted ? "degraded"
        : "";
}
