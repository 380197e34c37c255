namespace Crux.Operations.Backups;

/// <summary>Which snapshot of an instance's volumes to restore, and where.</summary>
public sealed record VolumeRecovery(string Volume)
{
    /// <summary>Null for the newest of this flock.</summary>
    public string? SnapshotId { get; init; }

    /// <summary>Null for the node that has the volume.</summary>
    public string? Node { get; init; }

    /// <summary>The instance that gets the data, if it is another.</summary>
    public string? Owner { get; init; }

    /// <summary>Whether the node that has the volume is gone for good.</summary>
    public bool IsLost { get; init; }

    /// <summary>Whether the present data is deleted.</summary>
    public bool Overwrites { get; init; }
}
