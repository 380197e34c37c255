namespace Crux.Khan.Model;

/// <summary>A <c>mount</c> line that names a volume of the list.</summary>
/// <param name="Path">Where a container sees it; empty for the default.</param>
public sealed record VolumeMount(NamedVolume Volume, string Path)
{
    public string Name => Volume.Name;

    public bool IsReadOnly { get; init; }

    /// <summary>Whether the line says that several instances of the service may write to it at once.</summary>
    public bool IsShared { get; init; }

    /// <summary>Whether the program may keep data there that a second instance would destroy.</summary>
    public bool IsStorage => !IsReadOnly && !IsShared;
}
