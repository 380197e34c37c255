namespace Crux.Khan.Model;

/// <summary>A uid and a gid, in a container's own numbers.</summary>
public readonly record struct FileOwner(int User, int Group);
