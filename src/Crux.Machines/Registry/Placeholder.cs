namespace Crux.Machines.Registry;

/// <summary>
/// The entry of a private instance that runs and has never served. It only tells callers' nodes where to link to, because the members
/// of a cluster must meet before they are healthy. It is never offered, and is no part of any listing, event or history.
/// </summary>
public static class Placeholder
{
    /// <summary>Begins its id.</summary>
    public const string Prefix = "picket:starting:";

    /// <summary>Whether an entry with this id is one.</summary>
    public static bool Is(string instanceId) => instanceId.StartsWith(Prefix, StringComparison.Ordinal);
}
