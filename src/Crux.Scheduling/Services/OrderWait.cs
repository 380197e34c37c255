namespace Crux.Scheduling.Services;

/// <summary>The kind of <see cref="OrderFacts.Unmet"/>.</summary>
public enum OrderWait
{
    None,

    /// <summary>Too few instances of a dependency serve.</summary>
    Serving,

    /// <summary>A dependency's rollout or run is under way. It has a deadline of its own.</summary>
    Change,

    /// <summary>A job has failed. Only an operator ends this wait.</summary>
    FailedJob,

    /// <summary>A dependency's rollout was reverted while this change waited for it, or its part of the same apply was refused. Only an operator ends this wait.</summary>
    Revert,
}
