namespace Crux.Picket.Disks;

/// <summary>The size of a file system. All numbers are 0 if it can't be read.</summary>
/// <param name="FreeBytes">What a user other than root may still write.</param>
/// <param name="UsedBytes">What its files take. The rest is reserved for root.</param>
public readonly record struct DiskRoom(long TotalBytes, long FreeBytes, long UsedBytes)
{
    /// <summary>Reads the file system that holds <paramref name="path"/>, or will hold it.</summary>
    internal static DiskRoom Of(string path)
    {
        try
        {
            var disk = new DriveInfo(NearestExisting(path));
            return new(disk.TotalSize, disk.AvailableFreeSpace, disk.TotalSize - disk.TotalFreeSpace);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            return default;
        }
    }

    internal static string NearestExisting(string path) => Path.Exists(path) ? path : NearestExisting(Path.GetDirectoryName(path) ?? "/");
}
