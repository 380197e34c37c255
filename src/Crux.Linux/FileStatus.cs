namespace Crux.Linux;

/// <summary>What the kernel tells of a file, or of a symbolic link itself.</summary>
/// <param name="TypeAndMode">As in <c>st_mode</c>.</param>
public readonly record struct FileStatus(ushort TypeAndMode, uint User, uint Group, long SizeBytes, DateTime Modified)
{
    private const int TypeMask = 0xF000,
        PipeType = 0x1000,
        DirectoryType = 0x4000,
        RegularType = 0x8000,
        LinkType = 0xA000,
        SocketType = 0xC000;

    /// <summary>The same for all names of one file, and for no other file.</summary>
    public (long Device, long Inode) Identity { get; init; }

    /// <summary>When it was created, in nanoseconds; 0 if its file system does not say. It tells two files with one inode apart.</summary>
    public long Born { get; init; }

    /// <summary>How many names it has.</summary>
    public uint Links { get; init; }

    /// <summary>Whether it is mounted at its path. Linux tells since 5.8.</summary>
    public bool IsMounted { get; init; }

    public bool IsSocket => (TypeAndMode & TypeMask) == SocketType;

    public bool IsPipe => (TypeAndMode & TypeMask) == PipeType;

    public bool IsDirectory => (TypeAndMode & TypeMask) == DirectoryType;

    public bool IsRegular => (TypeAndMode & TypeMask) == RegularType;

    public bool IsLink => (TypeAndMode & TypeMask) == LinkType;

    public UnixFileMode Mode => (UnixFileMode)(TypeAndMode & ~TypeMask);
}
