namespace Crux.Simulator.Disk;

/// <summary>How long hosts wait for a write to be on their disks, the sync included.</summary>
public sealed record DiskConditions
{
    /// <summary>How long a write takes at least. Default 0.5 ms.</summary>
    public TimeSpan Latency { get; init; } = TimeSpan.FromMilliseconds(0.5);

    /// <summary>What comes on top, evenly spread from nothing to this. Default 4.5 ms.</summary>
    public TimeSpan Jitter { get; init; } = TimeSpan.FromMilliseconds(4.5);
}
