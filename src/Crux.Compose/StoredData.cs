using Crux.Khan;

namespace Crux.Compose;

/// <summary>The storage that a project has in the flock. It decides what a path becomes, whatever lies on the deployer's disk today.</summary>
/// <param name="Applied">Null if no list of its name is applied.</param>
/// <param name="Volumes">The flock's volumes.</param>
/// <param name="Mounts">The flock's writable mounts.</param>
public sealed record StoredData(
    KhanList? Applied,
    IReadOnlyList<(string Service, string Name)> Volumes,
    IReadOnlyList<(string Service, string Path)> Mounts
)
{
    /// <summary>The names of the named volumes that the flock has for the project, also after it was deleted.</summary>
    public IReadOnlyList<string> NamedVolumes { get; init; } = [];

    /// <summary>The text of the applied list; empty if there is none.</summary>
    public string Source { get; init; } = "";

    /// <summary>That of the applied list, or of a deleted one whose volumes remain. Null if it has none.</summary>
    public ProjectRecord? Record { get; init; }

    /// <summary>The services that get the lines of an earlier release. See <see cref="Translation.Revisions"/>.</summary>
    public IReadOnlyCollection<string> Held { get; init; } = [];

    /// <summary>Whether the operator allows other storage than that.</summary>
    public bool MaySwitch { get; init; }
}
