namespace Crux.Scheduling.Dean;

/// <summary>The ids of the instances of a node's own list.</summary>
public static class LocalIds
{
    /// <summary>No id of proctor's starts so, since no service's name does.</summary>
    public const string Prefix = "crux.local.";

    internal static bool Owns(string id) => id.StartsWith(Prefix, StringComparison.Ordinal);
}
