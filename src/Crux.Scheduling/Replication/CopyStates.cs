namespace Crux.Scheduling.Replication;

/// <summary>The words in <see cref="CopyState.State"/>.</summary>
public static class CopyStates
{
    /// <summary>It has every acknowledged write.</summary>
    public const string Current = "current";

    /// <summary>It is getting what it lacks.</summary>
    public const string Syncing = "syncing";

    /// <summary>It lacks writes, and is not connected to the other copy.</summary>
    public const string Behind = "behind";

    /// <summary>Its node has not created or attached it yet.</summary>
    public const string Pending = "pending";

    /// <summary>Its node is away.</summary>
    public const string Away = "away";

    /// <summary>Its disk has failed, or its node no longer has it.</summary>
    public const string Failed = "failed";
}
