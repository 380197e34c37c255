using System.Formats.Tar;
using Crux.Linux;

namespace Crux.Launcher.Containers;

/// <summary>Applies an image's layers to one directory. Devices, pipes and the setuid and setgid bits of files are dropped.</summary>
/// <param name="below">What the directory holds already.</param>
internal sealed class LayerStack(RootedTree tree, LayerTotals below = default)
{
    /// <summary>An image with more entries is refused.</summary>
    private const int MaxEntries = 2_000_000;

    private const uint Nobody = 65_534;
    private const string Whiteout = ".wh.",
        Opaque = ".wh..wh..opq";

    private long _bytes = below.TarBytes;
    private int _entries = below.Entries;
    private ulong _capabilities = below.Capabilities;

    public LayerTotals Totals => new(_bytes, _entries, _capabilities);

    /// <param name="tar">Seekable and writable.</param>
    /// <exception cref="InvalidDataException">The layer is malformed, or a path in it has <c>..</c>.</exception>
    public void Apply(Stream tar)
    {
        _bytes += tar.Length;
        // Whiteouts concern only lower layers, wherever they stand in this one.
        foreach (var (_, parts) in Read(tar))
        {
            if (++_entries > MaxEntries)
                throw new InvalidDataException($"It has more than {MaxEntries} files.");
            if (parts[^1].StartsWith(Whiteout, StringComparison.Ordinal))
                Hide(string.Join('/', parts[..^1]), parts[^1]);
        }
        foreach (
            var (entry, _) in Read(tar)
                .Where(it => !it.Parts.Any(part => part.StartsWith(Whiteout, StringComparison.Ordinal)))
        )
            Add(entry, tree.Resolve(entry.Name, followLast: false));
    }

    private static IEnumerable<(LayerEntry Entry, string[] Parts)> Read(Stream tar)
    {
        foreach (var entry in LayerReader.Read(tar))
        {
            var parts = RootedTree.PartsOf(entry.Name);
            if (parts.Any(part => part is ".." or Whiteout or Whiteout + "." or Whiteout + ".."))
                throw new InvalidDataException($"The path '{entry.Name}' in a layer leads outside its folder.");
            if (parts.Length > 0 && entry.Header.EntryType != TarEntryType.GlobalExtendedAttributes)
                yield return (entry, parts);
        }
    }

    private static uint IdOf(int id) => (uint)id < UserBlocks.Size ? (uint)id : Nobody;

    private void Hide(string directory, string marker)
    {
        // A lower layer's link is about to be replaced by this directory; what it points to must stay.
        var parent = tree.Resolve(directory);
        if (parent != Path.Join(tree.Root, directory) || !RootedTree.IsDirectory(parent))
            return;
        if (marker == Opaque)
            RootedTree.Empty(parent);
        else
            RootedTree.Remove(Path.Join(parent, marker[Whiteout.Length..]));
    }

    private void Add(LayerEntry entry, string path)
    {
        var header = entry.Header;
        RawFiles.CreateDirectory(Path.GetDirectoryName(path)!);
        if (header.EntryType != TarEntryType.Directory || !RootedTree.IsDirectory(path))
            RootedTree.Remove(path);
        switch (header.EntryType)
        {
            case TarEntryType.Directory:
                RawFiles.CreateDirectory(path);
                RawFiles.SetMode(path, header.Mode & (UnixFileMode)0xFFF);
                break;
            case TarEntryType.RegularFile or TarEntryType.V7RegularFile or TarEntryType.ContiguousFile:
                using (var file = RawFiles.CreateFile(path))
                {
                    header.DataStream?.CopyTo(file);
                    File.SetUnixFileMode(file.SafeFileHandle, header.Mode & Launcher.Launching.Modes.Open);
                    File.SetLastWriteTimeUtc(file.SafeFileHandle, header.ModificationTime.UtcDateTime);
                }
                break;
            case TarEntryType.SymbolicLink:
                RawFiles.CreateLink(path, entry.LinkName);
                break;
            case TarEntryType.HardLink:
                if (Libc.Link(tree.Resolve(entry.LinkName, followLast: false), path) < 0)
                    throw new InvalidDataException(
                        $"The hard link '{entry.Name}' points to '{entry.LinkName}', which is not a file of the image."
                    );
                return;
            default:
                return;
        }
        Libc.GiveTo(path, IdOf(header.Uid), IdOf(header.Gid));
        _capabilities |= LayerAttributes.Set(path, entry.Attributes);
    }
}
