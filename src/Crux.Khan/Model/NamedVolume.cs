namespace Crux.Khan.Model;

/// <summary>A <c>volume</c> statement: one directory of the list, which any of its services and jobs may mount.</summary>
public sealed record NamedVolume(string Name)
{
    /// <summary>With <c>of</c>: the service whose volume of this name it takes over; otherwise null.</summary>
    public string? Origin { get; init; }

    /// <summary>Its size, if it has two copies; otherwise 0.</summary>
    public long ReplicatedBytes { get; init; }

    /// <summary>How it is backed up.</summary>
    public SnapshotSettings Snapshots { get; init; } = SnapshotSettings.Default;

    /// <summary>The statement with standard spacing and no comments, one entry for each line.</summary>
    public IReadOnlyList<string> Lines { get; init; } = [];
}
