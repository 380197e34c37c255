using System.Formats.Tar;
using Crux.Launcher.Launching;
using Crux.Linux;

namespace Crux.Launcher.Containers;

/// <summary>Applies an image's layers to one directory.</summary>
/// <param name="below">What the directory holds already.</param>
/// <param name="isExact">Whether files keep their setuid and setgid bits and their capabilities, and harmless devices stay.</param>
internal sealed class LayerStack(RootedTree tree, LayerTotals below = default, bool isExact = false)
{
    /// <summary>An image with more entries is refused.</summary>
    private const int MaxEntries = 2_000_000;

    private const uint Nobody = 65_534;
    private const string Whiteout = ".wh.",
        Opaque = ".wh..wh..opq";

    // Those that every container has in /dev. A container can open a device of its image, so no other may be there.
    private static readonly (int Major, int Minor)[] HarmlessDevices = [(1, 3), (1, 5), (1, 7), (1, 8), (1, 9), (5, 0)];

    private int _altered = below.Altered;
    private long _bytes = below.TarBytes;
    private int _entries = below.Entries;
    private ulong _capabilities = below.Capabilities;

    public LayerTotals Totals => new(_bytes, _entries, _capabilities) { Altered = _altered };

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
        List<(string Name, DateTime Modified)> directories = [];
        foreach (
            var (entry, _) in Read(tar)
                .Where(it => !it.Parts.Any(part => part.StartsWith(Whiteout, StringComparison.Ordinal)))
        )
        {
            Add(entry, tree.Resolve(entry.Name, followLast: false));
            if (entry.Header.EntryType == TarEntryType.Directory)
                directories.Add((entry.Name, entry.Header.ModificationTime.UtcDateTime));
        }
        // Last, because each new entry changes the time of its directory. A later entry may have put a link on the way.
        foreach (var (name, modified) in directories)
        {
            if (tree.Resolve(name, followLast: false) is var path && RootedTree.IsDirectory(path))
                RawFiles.SetTime(path, modified);
        }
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
        if (!TryCreate(entry, path))
            return;
        Libc.GiveTo(path, IdOf(header.Uid), IdOf(header.Gid));
        if (IdOf(header.Uid) != header.Uid || IdOf(header.Gid) != header.Gid)
            _altered++;
        // After the owner, whose change clears the setuid bit and the capabilities.
        var keptBits = isExact || header.EntryType == TarEntryType.Directory ? Modes.All : Modes.Open;
        if (header.EntryType != TarEntryType.SymbolicLink)
            RawFiles.SetMode(path, header.Mode & keptBits);
        _capabilities |= LayerAttributes.Set(path, entry.Attributes, isExact);
        RawFiles.SetTime(path, header.ModificationTime.UtcDateTime);
    }

    // False if there is nothing new that needs an owner and a mode.
    private bool TryCreate(LayerEntry entry, string path)
    {
        var header = entry.Header;
        switch (header.EntryType)
        {
            case TarEntryType.Directory:
                RawFiles.CreateDirectory(path);
                return true;
            case TarEntryType.RegularFile or TarEntryType.V7RegularFile or TarEntryType.ContiguousFile:
                using (var file = RawFiles.CreateFile(path))
                    header.DataStream?.CopyTo(file);
                return true;
            case TarEntryType.Fifo:
                RawFiles.CreatePipe(path);
                return true;
            case TarEntryType.CharacterDevice
                when isExact
                    && header is PosixTarEntry device
                    && HarmlessDevices.Contains((device.DeviceMajor, device.DeviceMinor)):
                DeviceFile.CreateCharacter(path, (uint)device.DeviceMajor, (uint)device.DeviceMinor);
                return true;
            case TarEntryType.SymbolicLink:
                RawFiles.CreateLink(path, entry.LinkName);
                return true;
            case TarEntryType.HardLink:
                if (Libc.Link(tree.Resolve(entry.LinkName, followLast: false), path) < 0)
                    throw new InvalidDataException(
                        $"The hard link '{entry.Name}' points to '{entry.LinkName}', which is not a file of the image."
                    );
                return false;
            default:
                _altered++;
                return false;
        }
    }
}
