namespace Crux.Khan.Planning;

/// <summary>The one node on which a service can run, because the named volumes that it mounts are there.</summary>
/// <param name="Node">It may be missing. Null if no node will do.</param>
/// <param name="Rule">Why the other nodes are left out, as <c>crux why</c> shows it.</param>
public sealed record VolumeHome(NodeId? Node, string Rule)
{
    /// <summary>Whether instances start there although the node is draining, as after a move that was undone.</summary>
    public bool DespiteDrain { get; init; }
}
