namespace Crux.Scheduling.Changes;

/// <summary>Why a drain leaves an instance running.</summary>
public static class StayCauses
{
    /// <summary>Its volume is on the node, and the drain was not asked to move that.</summary>
    public const string Volume = "volume";

    /// <summary>No other node can take it.</summary>
    public const string Rules = "rules";

    /// <summary>It leaves with or after another instance, which stays.</summary>
    public const string Order = "order";

    /// <summary>It is a job's run, which ends by itself.</summary>
    public const string Job = "job";
}
