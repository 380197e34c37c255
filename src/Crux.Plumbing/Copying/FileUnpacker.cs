using System.Formats.Tar;
using Crux.Linux;

namespace Crux.Plumbing.Copying;

/// <summary>Creates the files of a tar archive, as <c>docker cp</c> does. They are on disk when it has finished.</summary>
/// <param name="sourceName">See <see cref="CopyRules.NameOf"/>. Null for an archive of any content.</param>
public sealed class FileUnpacker(FileTree tree, string destination, string? sourceName, CopyOwners owners)
{
    /// <summary>An entry with more parts in its name is refused.</summary>
    private const int MaxDepth = 512;

    private readonly EntryWriter _writer = new(owners);

    /// <summary>The folders that have changed, by their places, each with what the archive says of it.</summary>
    private readonly Dictionary<string, (UnixFileMode Mode, DateTime Modified)?> _folders = [];

    /// <summary>Whether a destination that is a symbolic link stands for its target. If not, it is refused.</summary>
    public bool FollowsLink { get; init; }

    /// <summary>Gets a sentence for each entry that is left out.</summary>
    public Action<string> Warn { get; init; } = _ => { };

    /// <summary>Gets the size of the source, if that is one file.</summary>
    public Action<long> Sized { get; init; } = _ => { };

    /// <exception cref="IOException">With a message for the user. The files before the failure stay, each of them whole.</exception>
    public void Read(Stream archive)
    {
        try
        {
            using var reader = new TarReader(archive, leaveOpen: true);
            var entry = Next(reader) ?? throw new InvalidDataException("It has no entry.");
            using var places = PlacesFor(entry);
            for (; entry is not null; entry = Next(reader))
                Create(entry, places);
            Finish(places);
        }
        catch (EndOfStreamException)
        {
            throw new IOException(
                "The archive is cut short, or is no tar archive. Copy it again; no file was left half written."
            );
        }
        catch (InvalidDataException problem)
        {
            throw new IOException($"The archive can't be used. {problem.Message} Check it with 'tar -tv'.");
        }
    }

    private static TarEntry? Next(TarReader reader)
    {
        try
        {
            var entry = reader.GetNextEntry();
            while (entry?.EntryType == TarEntryType.GlobalExtendedAttributes)
                entry = reader.GetNextEntry();
            // The reader would take the map of its holes for its content.
            return entry is PaxTarEntry pax && pax.ExtendedAttributes.Keys.Any(IsOfSparseFile)
                ? throw new InvalidDataException("It has a sparse file. Make it again, without --sparse.")
                : entry;
        }
        catch (Exception problem)
            when (problem
                    is NotSupportedException
                        or FormatException
                        or OverflowException
                        or ArgumentException
                        or InvalidOperationException
            )
        {
            throw new InvalidDataException(problem.Message);
        }

        static bool IsOfSparseFile(string key) => key.StartsWith("GNU.sparse.", StringComparison.Ordinal);
    }

    private CopyDestination PlacesFor(TarEntry first)
    {
        if (sourceName is null)
            return CopyDestination.ForArchive(tree, destination);
        var isFolder = first.EntryType == TarEntryType.Directory;
        if (!isFolder)
            Sized(first.Length);
        return CopyDestination.ForSource(tree, destination, sourceName, isFolder, FollowsLink);
    }

    private void Create(TarEntry entry, CopyDestination places)
    {
        var place = places.PlaceOf(entry.Name);
        // A folder that only receives content keeps its owner and its mode.
        if (place is [] && entry.EntryType == TarEntryType.Directory)
            return;
        if (place is not [.. var above, var name] || place.Length > MaxDepth)
            throw new InvalidDataException($"An entry has no name, or is more than {MaxDepth} folders deep.");
        using var folder = places.Open(above);
        _folders.TryAdd(string.Join('/', above), null);
        switch (entry.EntryType)
        {
            case TarEntryType.Directory:
                _writer.BeginFolder(folder, name, entry);
                _folders[string.Join('/', place)] = (entry.Mode, entry.ModificationTime.UtcDateTime);
                break;
            case TarEntryType.RegularFile or TarEntryType.V7RegularFile or TarEntryType.ContiguousFile:
                _writer.WriteFile(folder, name, entry);
                break;
            case TarEntryType.SymbolicLink when Archives.NameText.IsDamaged(entry.LinkName):
                throw new InvalidDataException($"The target of its link '{entry.Name}' is not valid UTF-8.");
            case TarEntryType.SymbolicLink:
                _writer.WriteLink(folder, name, entry);
                break;
            case TarEntryType.HardLink when places.PlaceOf(entry.LinkName) is [.. var other, var existing]:
                using (var holder = places.Open(other))
                    EntryWriter.WriteHardLink(folder, name, holder, existing);
                break;
            case TarEntryType.Fifo:
                _writer.WritePipe(folder, name, entry);
                break;
            case TarEntryType.BlockDevice or TarEntryType.CharacterDevice:
                Warn($"{folder.ShownOf(name)} is a device, and was left out.");
                break;
            default:
                throw new InvalidDataException($"Its entry '{entry.Name}' is of an unknown kind.");
        }
    }

    // The deepest first, because a folder's mode may close it to this process.
    private void Finish(CopyDestination places)
    {
        foreach (var (place, wanted) in _folders.OrderByDescending(it => it.Key.Length))
        {
            using var folder = places.Open(CopyRules.PartsOf(place));
            if (wanted is var (mode, modified))
                EntryWriter.FinishFolder(folder, mode, modified);
            else
                folder.Flush();
        }
    }
}
