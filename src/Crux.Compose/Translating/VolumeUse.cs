using Crux.Compose.Reading;

namespace Crux.Compose.Translating;

/// <summary>One entry of a service's <c>volumes</c>.</summary>
/// <param name="Source">The name of a volume, an absolute path, or for an anonymous volume its service and target.</param>
internal sealed record VolumeUse(Statement Service, Node At, string Source, string Target, bool IsReadOnly)
{
    /// <summary>How a path beside the file was written; null for other sources.</summary>
    public string? Relative { get; init; }

    /// <summary>Whether <see cref="Source"/> is its name in the list as it is, because the volume has a <c>name</c>.</summary>
    public bool HasExactName { get; init; }

    /// <summary>Whether each instance has its own, as Compose has it too.</summary>
    public bool IsAnonymous { get; init; }

    /// <summary>Whether a new volume starts with what the image has there.</summary>
    public bool IsFilled { get; init; }

    /// <summary>The name of the volume that it becomes; null if it becomes none.</summary>
    public string? Volume { get; set; }

    /// <summary>For a volume that is declared as a tmpfs: its mount options, separated by commas.</summary>
    public Node? MountOptions { get; init; }

    /// <summary>Whether it is a relative path that the project has mounted from the node before.</summary>
    public bool IsKeptMount { get; init; }

    /// <summary>Whether it is a named volume that must exist already.</summary>
    public bool IsExternal { get; init; }

    /// <summary>Whether it becomes a named volume of the list. Otherwise each instance has its own.</summary>
    public bool IsOfList { get; set; }

    public VolumeOptions Options { get; init; } = VolumeOptions.None;
}
