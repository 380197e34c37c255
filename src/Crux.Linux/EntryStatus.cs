namespace Crux.Linux;

/// <summary>What the kernel tells of a directory's entry.</summary>
/// <param name="DiskBytes">The size of its blocks.</param>
public readonly record struct EntryStatus(ulong Device, ulong Inode, bool IsDirectory, uint Links, long DiskBytes)
{
    /// <summary>When its content was last written. A program can set that to any time.</summary>
    public long WrittenUnixMs { get; init; }

    /// <summary>When anything about it last changed, also its owner or its mode. No program can set that.</summary>
    public long ChangedUnixMs { get; init; }

    public (ulong Device, ulong Inode) Id => (Device, Inode);
}
