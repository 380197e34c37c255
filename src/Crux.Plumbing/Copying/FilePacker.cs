using System.Formats.Tar;
using System.Text;
using Crux.Linux;

namespace Crux.Plumbing.Copying;

/// <summary>Writes a file or a folder as a tar archive, as <c>docker cp</c> does. It follows no link inside a folder.</summary>
/// <remarks>Every method throws <see cref="IOException"/> with a message for the user.</remarks>
/// <param name="followLink">Whether a source that is a symbolic link stands for its target.</param>
public sealed class FilePacker(FileTree tree, string source, bool followLink)
{
    /// <summary>A deeper folder is refused. Each level takes a descriptor.</summary>
    private const int MaxDepth = 256;

    private const int BlockBytes = 512;

    /// <summary>About how long the archive will be.</summary>
    public long Measure()
    {
        var bytes = 2L * BlockBytes;
        Walk(found => bytes += BlockBytes + (found.Status.IsRegular ? found.Status.SizeBytes : 0));
        return bytes;
    }

    /// <param name="warn">Gets a sentence for each device, which is left out.</param>
    public void Write(Stream archive, Action<string> warn)
    {
        var writer = new TarWriter(archive, TarEntryFormat.Gnu, leaveOpen: true);
        Dictionary<(long, long), string> linked = [];
        Walk(found =>
        {
            var (folder, name, entryName, status) = found;
            if (status.IsDirectory)
                writer.WriteEntry(EntryOf(TarEntryType.Directory, $"{entryName}/", status));
            else if (status.IsPipe)
                writer.WriteEntry(EntryOf(TarEntryType.Fifo, entryName, status));
            else if (status.IsLink)
                writer.WriteEntry(LinkOf(TarEntryType.SymbolicLink, found, folder.ReadLink(name)));
            else if (status.IsRegular && linked.TryGetValue(status.Identity, out var first))
                writer.WriteEntry(LinkOf(TarEntryType.HardLink, found, first));
            else if (status.IsRegular && TryWriteFile(writer, found) && status.Links > 1)
                linked[status.Identity] = entryName;
            else if (!status.IsRegular && !status.IsSocket)
                warn($"{folder.ShownOf(name)} is a device, and was left out.");
        });
        // Only now, because this writes the mark by which a reader knows a whole archive.
        writer.Dispose();
    }

    private static GnuTarEntry EntryOf(TarEntryType type, string name, FileStatus status) =>
        new(type, name)
        {
            Mode = status.Mode,
            Uid = int.CreateSaturating(status.User),
            Gid = int.CreateSaturating(status.Group),
            ModificationTime = status.Modified,
        };

    private static GnuTarEntry LinkOf(TarEntryType type, Found found, string target)
    {
        DemandText(target, found);
        var entry = EntryOf(type, found.EntryName, found.Status);
        entry.LinkName = target;
        return entry;
    }

    // False if the file has gone meanwhile.
    private static bool TryWriteFile(TarWriter writer, Found found)
    {
        using var file = found.Folder.OpenFile(found.Name);
        if (file is null)
            return false;
        var entry = EntryOf(TarEntryType.RegularFile, found.EntryName, found.Status);
        entry.DataStream = new SizedStream(file, found.Shown);
        writer.WriteEntry(entry);
        return true;
    }

    // The archive would have another name than the file.
    private static void DemandText(string text, Found found)
    {
        if (text.EnumerateRunes().Contains(Rune.ReplacementChar))
            throw new IOException($"The name or the target of {found.Shown} is not valid UTF-8. Rename it.");
    }

    private static void Visit(Found found, int depth, Action<Found> take)
    {
        DemandText(found.EntryName, found);
        take(found);
        if (!found.Status.IsDirectory)
            return;
        if (depth == MaxDepth)
            throw new IOException($"{found.Shown} is nested more than {MaxDepth} folders deep. Copy it in parts.");
        using var folder = FileTree.Below(found.Folder).FindFolder(found.Name);
        if (folder is null or { IsOfKernel: true })
            return;
        foreach (var name in folder.List().Order(StringComparer.Ordinal))
        {
            if (folder.Inspect(name) is { } status)
                Visit(new(folder, name, $"{found.EntryName}/{name}", status), depth + 1, take);
        }
    }

    private void Walk(Action<Found> take)
    {
        var namesFolder = CopyRules.NamesFolder(source);
        var place = tree.Locate(source, followLast: followLink || namesFolder);
        using var folder = place?.Folder;
        if (folder?.Inspect(place!.Value.Name) is not { } status)
            throw new IOException($"There is no file or folder {source}. Check the path.");
        if (namesFolder && !status.IsDirectory)
            throw new IOException($"{source} is not a folder. Leave out the slash at its end.");
        if (folder.IsOfKernel || status is { IsDirectory: false, IsRegular: false, IsLink: false, IsPipe: false })
            throw new IOException($"{source} is a device, a socket or a file of the kernel. Use 'cat' to read it.");
        Visit(new(folder, place!.Value.Name, CopyRules.NameOf(source), status), depth: 0, take);
    }

    /// <param name="Name">In the folder.</param>
    /// <param name="EntryName">In the archive.</param>
    private sealed record Found(OpenFolder Folder, string Name, string EntryName, FileStatus Status)
    {
        public string Shown => Folder.ShownOf(Name);
    }
}
