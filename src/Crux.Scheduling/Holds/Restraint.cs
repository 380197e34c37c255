namespace Crux.Scheduling.Holds;

/// <summary>How far proctor holds back.</summary>
public enum Restraint
{
    None,

    /// <summary>It has just begun, and changes nothing until the deans have had time to say what they run.</summary>
    Starting,

    /// <summary>Many nodes are missing. It changes only services of which nothing is up, and obeys plain requests to stop.</summary>
    NodesMissing,

    /// <summary>The store may be older than what runs. It stops nothing, runs no job and binds no volume.</summary>
    StoreInDoubt,
}
