using Crux.Linux;

namespace Crux.Launcher.Disks;

/// <summary>The size of a file system. All numbers are 0 if it can't be read.</summary>
/// <param name="FreeBytes">What a user other than root may still write. Where inodes are short, their free share of the size.</param>
/// <param name="UsedBytes">What its files take. The rest is reserved for root.</param>
public readonly record struct DiskRoom(long TotalBytes, long FreeBytes, long UsedBytes)
{
    /// <summary>With less than this share of them free, inodes count. Above it the free bytes stay exact.</summary>
    private const double ShortInodeShare = 0.2;

    /// <summary>How many of the inodes are used, if they are shorter than the bytes; otherwise 0.</summary>
    public int InodePercent { get; init; }

    /// <summary>Reads the file system that holds <paramref name="path"/>, or will hold it.</summary>
    public static DiskRoom Of(string path)
    {
        try
        {
            var existing = NearestExisting(path);
            var (disk, inodes) = (new DriveInfo(existing), Libc.InodesOf(existing));
            var room = new DiskRoom(disk.TotalSize, disk.AvailableFreeSpace, disk.TotalSize - disk.TotalFreeSpace);
            return room.WithInodes(inodes.Total, inodes.Free);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            return default;
        }
    }

    /// <summary>Without inodes no file can be created, so they count like bytes for placement and for warnings.</summary>
    internal DiskRoom WithInodes(ulong total, ulong free)
    {
        var share = total == 0 ? 1 : (double)free / total;
        var bytes = (long)(share * TotalBytes);
        return share < ShortInodeShare && bytes < FreeBytes
            ? this with
            {
                FreeBytes = bytes,
                InodePercent = 100 - (int)(100 * share),
            }
            : this;
    }

    internal static string NearestExisting(string path) =>
        Path.Exists(path) ? path : NearestExisting(Path.GetDirectoryName(path) ?? "/");
}
