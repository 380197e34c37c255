namespace Crux.Linux;

/// <summary>What the kernel tells of a directory's entry.</summary>
/// <param name="DiskBytes">The size of its blocks.</param>
public readonly record struct EntryStatus(ulong Device, ulong Inode, bool IsDirectory, uint Links, long DiskBytes)
{
    public (ulong Device, ulong Inode) Id => (Device, Inode);
}
