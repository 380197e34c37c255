namespace Crux.Compose;

/// <summary>A file or a folder.</summary>
/// <param name="IsLink">Whether the last part of its path is a symbolic link.</param>
/// <param name="SizeBytes">0 for a folder, a pipe, a socket or a device.</param>
public sealed record FileEntry(bool IsFolder, bool IsLink, long SizeBytes);
