using Crux.Linux;

namespace Crux.Launcher.Containers;

/// <summary>Gives a new volume what the image has at its place.</summary>
internal static class VolumeFiller
{
    /// <summary>Copies with owners, modes and times, follows no link below the place, and flushes the copy.</summary>
    /// <param name="target">An empty directory that no process of an instance can change meanwhile.</param>
    /// <param name="firstUser">The machine's uid for the container's root.</param>
    public static void Fill(RootedTree image, string place, string target, uint firstUser)
    {
        var source = image.Resolve(place);
        if (!RootedTree.IsDirectory(source) || RawFiles.List(source).Count == 0)
            return;
        CopyEntries(source, target, firstUser);
        Libc.Flush(target, wholeFileSystem: true);
    }

    private static void CopyEntries(string source, string target, uint firstUser)
    {
        foreach (var name in RawFiles.List(source))
            Copy(Path.Join(source, name), Path.Join(target, name), firstUser);
    }

    // An unpacked image has no pipes and no devices.
    private static void Copy(string original, string copy, uint firstUser)
    {
        var status = RawFiles.Inspect(original) ?? throw new IOException($"{original} has vanished from the image.");
        if (status.IsLink)
        {
            RawFiles.CreateLink(copy, RawFiles.ReadLink(original));
        }
        else if (status.IsDirectory)
        {
            RawFiles.CreateDirectory(copy);
            CopyEntries(original, copy, firstUser);
        }
        else
        {
            using var content = RawFiles.OpenRead(original);
            using var file = RawFiles.CreateFile(copy);
            content.CopyTo(file);
        }
        Libc.GiveTo(copy, firstUser + status.User, firstUser + status.Group);
        if (!status.IsLink)
            RawFiles.SetMode(copy, status.Mode, status.Modified);
    }
}
