namespace Crux.Pastiche;

/// <summary>The timing of pastiche's background work.</summary>
public sealed record PasticheOptions
{
    /// <summary>How long a file must have too few copies before the leader makes more. Default 10 s.</summary>
    public TimeSpan RepairDelay { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How often a node checks its quota and free space, and the leader collects released files. Default 1 min.</summary>
    public TimeSpan MaintenancePeriod { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>A released file stays for this long after its last use, because a new record may be about to name it. Default 10 min.</summary>
    public TimeSpan CollectionGrace { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>How many nodes one node passes a task on to. It stays well below the 64 channels that a node keeps open.</summary>
    internal int FanOut { get; init; } = 16;
}
