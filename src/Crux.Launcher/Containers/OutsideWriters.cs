using Crux.Linux;

namespace Crux.Launcher.Containers;

/// <summary>Finds a process outside Crux that writes below a path of the node, such as a database that Docker still runs.</summary>
/// <remarks>It compares paths, and touches no file of another process: that may be on a network file system that hangs.</remarks>
internal static class OutsideWriters
{
    /// <summary>A sentence about the first such process; null if there is none.</summary>
    /// <param name="path">Without symbolic links.</param>
    public static string? Find(string path)
    {
        var places = DiskPath.AllOf(path, MountsOf("/proc/self"));
        return ProcessStat
            .Find((pid, _) => pid != Environment.ProcessId && !ProcessStat.IsOfInstance(pid))
            .Select(pid => Describe(pid, places))
            .FirstOrDefault(sentence => sentence is not null);
    }

    private static string? Describe(int pid, List<DiskPath> places)
    {
        var process = $"/proc/{pid}";
        try
        {
            return FindUse(process, places) is { } use
                ? $"The process {pid} ({File.ReadAllText($"{process}/comm").Trim()}) {use}"
                : null;
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private static string? FindUse(string process, List<DiskPath> places)
    {
        var mounts = MountsOf(process);
        foreach (var descriptor in RawFiles.List($"{process}/fd").Select(number => $"{process}/fd/{number}"))
        {
            if (FindWritten(descriptor, IsThere) is { } file)
                return $"has {file} open for writing";
        }

        // An idle database may have closed all its files. A user's shell works in such a folder too, but is in no container.
        var isContainer = RawFiles.ReadLink($"{process}/ns/pid") != RawFiles.ReadLink("/proc/self/ns/pid");
        var folder = RawFiles.ReadLink($"{process}/cwd");
        return isContainer && IsThere(folder) ? $"of another container works in {folder}" : null;

        bool IsThere(string path) =>
            DiskPath.Of(path, mounts) is { IsWritable: true } place && places.Exists(it => it.Contains(place));
    }

    // The path of a regular file that still has a name.
    private static string? FindWritten(string descriptor, Func<string, bool> isThere)
    {
        try
        {
            // The mode of the link says how the file was opened.
            if (RawFiles.Inspect(descriptor)?.Mode.HasFlag(UnixFileMode.UserWrite) is not true)
                return null;
            var path = RawFiles.ReadLink(descriptor);
            return isThere(path) && RawFiles.Inspect(descriptor, followLast: true) is { IsRegular: true, Links: > 0 }
                ? path
                : null;
        }
        catch (IOException)
        {
            // It was closed meanwhile.
            return null;
        }
    }

    private static List<MountEntry> MountsOf(string process) =>
        [.. MountEntry.Parse(File.ReadLines($"{process}/mountinfo"))];
}
