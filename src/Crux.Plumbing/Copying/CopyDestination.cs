using Crux.Linux;

namespace Crux.Plumbing.Copying;

/// <summary>Finds the place of each entry of one archive. A place is a path below the destination's folder, in parts.</summary>
/// <remarks>Every method throws <see cref="IOException"/> with a message for the user.</remarks>
internal sealed class CopyDestination : IDisposable
{
    private readonly OpenFolder _folder;
    private readonly Func<string, OpenFolder?> _find;
    private readonly string[] _oldStart,
        _newStart;

    private CopyDestination(OpenFolder folder, Func<string, OpenFolder?> find, string[] oldStart, string[] newStart)
    {
        _folder = folder;
        _find = find;
        _oldStart = oldStart;
        _newStart = newStart;
    }

    /// <summary>For an archive of any content. It may rely on the tree's links, such as <c>lib</c> for <c>usr/lib</c>.</summary>
    public static CopyDestination ForArchive(FileTree tree, string path) =>
        new(
            tree.FindFolder(path) ?? throw new IOException($"There is no folder {path}. An archive needs one."),
            below => tree.FindFolder(Path.Join(path, below)),
            oldStart: [],
            newStart: []
        );

    /// <summary>For the archive of one file or folder. No link below the destination is followed.</summary>
    /// <param name="sourceName">See <see cref="CopyRules.NameOf"/>.</param>
    /// <param name="followLink">Whether a destination that is a symbolic link stands for its target. If not, it is refused.</param>
    public static CopyDestination ForSource(
        FileTree tree,
        string path,
        string sourceName,
        bool isFolder,
        bool followLink
    )
    {
        var (above, name) = tree.Locate(path, followLink || CopyRules.NamesFolder(path))
            ?? throw new IOException($"The folder that would hold {path} does not exist. Create it first.");
        using (above)
        {
            var found = above.Inspect(name);
            if (found is { IsLink: true })
                throw new IOException(
                    $"{path} is a symbolic link, which a copy may have left. Remove it, or name its target. For a folder, write {path}/"
                );
            var goesInto = CopyRules.GoesInto(path, found, isFolder);
            var folder = Demand(FileTree.Below(above).FindFolder(goesInto ? name : ""), path);
            var start = CopyRules.PartsOf(sourceName);
            return new(folder, FileTree.Below(folder).FindFolder, start, goesInto ? start : [name]);
        }
    }

    /// <summary>Empty for the destination's own folder.</summary>
    /// <exception cref="InvalidDataException">The entry is not part of what was asked for.</exception>
    public string[] PlaceOf(string entry)
    {
        var parts = CopyRules.PartsOf(entry);
        return parts.AsSpan().StartsWith(_oldStart)
            ? [.. _newStart, .. parts[_oldStart.Length..]]
            : throw new InvalidDataException($"Its entry '{entry}' is not part of the source.");
    }

    /// <summary>Opens the folder at a place, and creates the missing ones on the way. The caller disposes it.</summary>
    public OpenFolder Open(string[] place)
    {
        var path = string.Join('/', place);
        if (_find(path) is { } found)
            return found;
        if (place.Length > 0)
        {
            using var above = Open(place[..^1]);
            above.CreateFolder(place[^1]);
            above.Flush();
        }
        return Demand(_find(path), _folder.ShownOf(path));
    }

    public void Dispose() => _folder.Dispose();

    private static OpenFolder Demand(OpenFolder? folder, string shown) =>
        folder ?? throw new IOException($"{shown} was removed during the copy. Try again.");
}
