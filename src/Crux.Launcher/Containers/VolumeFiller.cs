using Crux.Linux;

namespace Crux.Launcher.Containers;

/// <summary>Gives a new volume what the image has at its place.</summary>
internal static class VolumeFiller
{
    /// <summary>Copies with owners, modes, times, hard links and <c>user.*</c> attributes, follows no link below the place, and flushes the copy.</summary>
    /// <param name="target">An empty directory that no process of an instance can change meanwhile.</param>
    /// <param name="firstUser">The machine's uid for the container's root.</param>
    public static void Fill(RootedTree image, string place, string target, uint firstUser)
    {
        var source = image.Resolve(place);
        if (!RootedTree.IsDirectory(source) || RawFiles.List(source).Count == 0)
            return;
        CopyEntries(source, target, firstUser, copies: []);
        Libc.Flush(target, wholeFileSystem: true);
    }

    private static void CopyEntries(
        string source,
        string target,
        uint firstUser,
        Dictionary<(long, long), string> copies
    )
    {
        foreach (var name in RawFiles.List(source))
            Copy(Path.Join(source, name), Path.Join(target, name), firstUser, copies);
    }

    // Copies are by the identity of their original. A device is left out, because it would not work in a volume.
    private static void Copy(string original, string copy, uint firstUser, Dictionary<(long, long), string> copies)
    {
        var status = RawFiles.Inspect(original) ?? throw new IOException($"{original} has vanished from the image.");
        if (status.IsRegular && !copies.TryAdd(status.Identity, copy))
        {
            Libc.Demand(Libc.Link(copies[status.Identity], copy), $"create the hard link {copy}");
            return;
        }
        if (status.IsLink)
        {
            RawFiles.CreateLink(copy, RawFiles.ReadLink(original));
        }
        else if (status.IsDirectory)
        {
            RawFiles.CreateDirectory(copy);
            CopyEntries(original, copy, firstUser, copies);
        }
        else if (status.IsPipe)
        {
            RawFiles.CreatePipe(copy);
        }
        else if (!status.IsRegular)
        {
            return;
        }
        else
        {
            using var content = RawFiles.OpenRead(original);
            using var file = RawFiles.CreateFile(copy);
            content.CopyTo(file);
        }
        Libc.GiveTo(copy, firstUser + status.User, firstUser + status.Group);
        if (!status.IsLink)
            RawFiles.SetMode(copy, status.Mode);
        // Not the others: they name uids of the image, or would give rights on the machine.
        LayerAttributes.Set(
            copy,
            RawFiles.ReadAttributes(original).Where(it => it.Name.StartsWith("user.", StringComparison.Ordinal))
        );
        RawFiles.SetTime(copy, status.Modified);
    }
}
