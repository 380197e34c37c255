namespace Crux.Compose;

/// <summary>A file or a folder.</summary>
/// <param name="IsLink">Whether the last part of its path is a symbolic link.</param>
/// <param name="SizeBytes">0 for a folder, a pipe, a socket or a device.</param>
public sealed record FileEntry(bool IsFolder, bool IsLink, long SizeBytes)
{
    /// <summary>Its permission bits; null if they are not known.</summary>
    public UnixFileMode? Mode { get; init; }

    /// <summary>The numbers of its owner and its group.</summary>
    public (uint User, uint Group) Owner { get; init; }
}
