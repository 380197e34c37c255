namespace Crux.Scheduling.Volumes;

/// <summary>The words in <see cref="VolumeState.State"/>.</summary>
public static class VolumeStates
{
    /// <summary>Whether an instance has it.</summary>
    public const string InUse = "in-use",
        Unused = "unused";

    /// <summary>No instance has it, and the next request starts one that does.</summary>
    public const string Asleep = "asleep";

    /// <summary>It has a node, which has not created it yet.</summary>
    public const string Pending = "pending";

    /// <summary>Its node is away.</summary>
    public const string Unknown = "unknown";

    /// <summary>Its node had it, and no longer reports it.</summary>
    public const string Missing = "missing";

    /// <summary>A node has it, but its instance is now bound to another node.</summary>
    public const string Orphaned = "orphaned";
}
