using Crux.Linux;

namespace Crux.Launcher.Disks;

/// <summary>Finds out from the times of its entries whether a directory tree has changed.</summary>
public static class TreeChanges
{
    /// <summary>Whether an entry was written, created, renamed or deleted since then. It ends at the first one.</summary>
    /// <param name="isWanted">Asked before each entry. The search gives up once it says no.</param>
    /// <returns>Null if the tree could not be searched to its end.</returns>
    public static bool? Find(string tree, long sinceUnixMs, Func<bool>? isWanted = null)
    {
        var isFound = false;
        var hasRoot = false;
        try
        {
            TreeWalk.Run(Libc.RealPath(tree) ?? tree, (directory, name) =>
            {
                if (isWanted?.Invoke() is false)
                    throw new IOException($"The changes of {tree} are no longer wanted.");
                if (isFound)
                    return false;
                // One that is gone was there when its directory was read.
                var entry = DirectoryEntries.Inspect(directory, name);
                isFound = entry is null ? hasRoot : IsNewer(entry.Value, sinceUnixMs);
                hasRoot |= entry is not null;
                return !isFound && entry is { IsDirectory: true };
            });
        }
        catch (IOException)
        {
            return isFound ? true : null;
        }
        return hasRoot ? isFound : null;
    }

    // The images of databases set the mode of their directory at each start, also when they then refuse its files.
    private static bool IsNewer(EntryStatus entry, long sinceUnixMs) =>
        entry.ChangedUnixMs >= sinceUnixMs && (!entry.IsDirectory || entry.WrittenUnixMs >= sinceUnixMs);
}
