namespace Crux.Machines.Registry;

/// <summary>Which calls a placed instance gets.</summary>
public enum TrafficStage
{
    /// <summary>Offered to all callers, with the same rank as the other active versions.</summary>
    Active,

    /// <summary>Not offered yet, unless nothing else is.</summary>
    Staged,

    /// <summary>Offered for a fixed share of the calls.</summary>
    Trial,

    /// <summary>About to be stopped, and treated as draining.</summary>
    Retiring,
}
