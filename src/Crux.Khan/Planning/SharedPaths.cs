namespace Crux.Khan.Planning;

/// <summary>Where the paths are that a service mounts, and that it or another service writes to.</summary>
/// <param name="Path">One of them, for messages.</param>
/// <param name="Homes">The nodes to which such a path is bound, each with the reason in words. They may be missing.</param>
/// <param name="Users">The other services of its list that mount such a path.</param>
public sealed record SharedPaths(
    string Path,
    IReadOnlyList<(NodeId Node, string Rule)> Homes,
    IReadOnlyList<string> Users
);
