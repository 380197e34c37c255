using Crux.Contracts.Files;
using Crux.Contracts.Instances;

namespace Crux.Launcher.Launching;

/// <summary>What the folder of a <c>files</c> line may hold. The CLI and the launcher both check it. It does no IO.</summary>
public static class FolderRules
{
    /// <summary>The most files, directories and links in one folder.</summary>
    public const int MaxEntries = 1_000;

    /// <summary>The most content in one folder, which is signed with its list.</summary>
    public const int MaxBytes = 256 << 10;

    /// <summary>The most that the templates and folders of one instance may take together, with their names.</summary>
    public const int MaxTotalBytes = 320 << 10;

    /// <summary>The longest path inside a folder, and the longest target of a link, in characters.</summary>
    public const int MaxPathLength = 200;

    /// <summary>The one entry of an archive that stands for a file.</summary>
    public const string SingleFile = "file";

    /// <summary>What is wrong, as a sentence; null if nothing is.</summary>
    public static string? FindProblem(FolderSpec folder)
    {
        if (folder.Archive.Length > 0)
            return folder.Entries.Count == 0 && Checksum.TryParse(folder.Archive, out _, out _)
                ? null
                : "Its archive is malformed.";
        if (folder.Entries.Count > MaxEntries)
            return $"It has more than {MaxEntries} entries.";
        HashSet<string> paths = [],
            directories = [""];
        foreach (var entry in folder.Entries)
        {
            var names = entry.Path.Split('/');
            if (!IsText(entry.Path) || names.Any(name => name is "" or "." or ".."))
                return $"A path in it has a control character or an empty name, or more than {MaxPathLength} characters.";
            // Each parent is a directory of this folder, so nothing is ever written through a link.
            if (
                !directories.Contains(string.Join('/', names[..^1]))
                || !paths.Add(entry.Path)
                || entry.KindCase == default
            )
                return $"The entry {entry.Path} is malformed.";
            if (entry.HasLink && !StaysInside(entry.Link, depth: names.Length - 1))
                return $"The symbolic link {entry.Path} may lead out of it. A link must be relative, with '..' only at its start.";
            if (entry.HasDirectory)
                directories.Add(entry.Path);
        }
        return null;
    }

    private static bool IsText(string path) => path.Length is > 0 and <= MaxPathLength && !path.Any(char.IsControl);

    // After a name, ".." could climb from wherever another link leads. At the start it climbs through real directories.
    private static bool StaysInside(string target, int depth)
    {
        var names = target.Split('/').Where(name => name is not ("" or ".")).ToList();
        var climbs = names.TakeWhile(name => name == "..").Count();
        return IsText(target) && target[0] != '/' && climbs <= depth && !names.Skip(climbs).Contains("..");
    }
}
