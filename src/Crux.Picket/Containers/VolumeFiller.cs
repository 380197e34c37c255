using Crux.Picket.Linux;

namespace Crux.Picket.Containers;

/// <summary>Gives a new volume what the image has at its place.</summary>
internal static class VolumeFiller
{
    /// <summary>Copies with owners, modes and times, follows no link below the place, and flushes the copy.</summary>
    /// <param name="target">An empty directory that no process of an instance can change meanwhile.</param>
    /// <param name="firstUser">The machine's uid for the container's root.</param>
    public static void Fill(RootedTree image, string place, string target, uint firstUser)
    {
        var source = image.Resolve(place);
        if (!RootedTree.IsDirectory(source) || !Directory.EnumerateFileSystemEntries(source).Any())
            return;
        CopyEntries(new DirectoryInfo(source), target, firstUser);
        Libc.Flush(target, wholeFileSystem: true);
    }

    private static void CopyEntries(DirectoryInfo source, string target, uint firstUser)
    {
        foreach (var entry in source.EnumerateFileSystemInfos())
        {
            var copy = Path.Join(target, entry.Name);
            if (entry.LinkTarget is { } link)
            {
                File.CreateSymbolicLink(copy, link);
                Libc.GiveTo(copy, firstUser, firstUser);
                continue;
            }
            // An unpacked image has no pipes and no devices.
            if (entry is DirectoryInfo inner)
                CopyEntries(inner, Directory.CreateDirectory(copy).FullName, firstUser);
            else
                File.Copy(entry.FullName, copy);
            var (user, group) = Libc.OwnersOf(entry.FullName);
            Libc.GiveTo(copy, firstUser + user, firstUser + group);
            File.SetUnixFileMode(copy, entry.UnixFileMode);
            File.SetLastWriteTimeUtc(copy, entry.LastWriteTimeUtc);
        }
    }
}
