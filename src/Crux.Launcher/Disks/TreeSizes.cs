using Crux.Linux;

namespace Crux.Launcher.Disks;

/// <summary>Measures directory trees as <c>du -x</c> does: it counts blocks, and a file with several links once.</summary>
public static class TreeSizes
{
    /// <summary>The bytes of each path that is on the file system of <paramref name="disk"/>. It blocks until all files are counted.</summary>
    /// <remarks>A path that could not be counted is left out.</remarks>
    /// <param name="paths">A tree that lies within a later one is not counted there again.</param>
    /// <param name="isWanted">Asked before each entry. The count gives up once it says no.</param>
    public static Dictionary<string, long> Of(IEnumerable<string> paths, string disk, Func<bool>? isWanted = null)
    {
        var device = Libc.DeviceOf(DiskRoom.NearestExisting(disk));
        var sizes = new Dictionary<string, long>();
        HashSet<(ulong, ulong)> counted = [];
        foreach (var path in paths.Distinct().Where(path => Libc.DeviceOf(path) == device))
        {
            if (Measure(path, counted, isWanted) is { } bytes)
                sizes[path] = bytes;
        }
        return sizes;
    }

    private static long? Measure(string tree, HashSet<(ulong, ulong)> counted, Func<bool>? isWanted)
    {
        var bytes = 0L;
        ulong? device = null;
        try
        {
            TreeWalk.Run(tree, (directory, name) =>
            {
                if (isWanted?.Invoke() is false)
                    throw new IOException($"The size of {tree} is no longer wanted.");
                if (DirectoryEntries.Inspect(directory, name) is not { } entry)
                    return false;
                // Only the roots and the files with further links can come again, so only they are remembered.
                var mayRecur = device is null || entry is { IsDirectory: false, Links: > 1 };
                device ??= entry.Device;
                if (entry.Device != device || (mayRecur ? !counted.Add(entry.Id) : counted.Contains(entry.Id)))
                    return false;
                bytes += entry.DiskBytes;
                return entry.IsDirectory;
            });
        }
        catch (IOException)
        {
            // As when a deep folder is moved meanwhile. A part of the size must not pass for all of it.
            return null;
        }
        return device is null ? null : bytes;
    }
}
