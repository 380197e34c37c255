using Crux.Linux;

namespace Crux.Plumbing.Copying;

/// <summary>What the paths of a copy mean. The rules are those of <c>docker cp</c>. It does no IO.</summary>
public static class CopyRules
{
    /// <summary>The name under which only the content of a folder is copied.</summary>
    public const string Content = ".";

    /// <summary>The name of the archive's first entry, for a source that is written so.</summary>
    public static string NameOf(string source) =>
        Path.GetFileName(source.TrimEnd('/')) is not ("" or "." or "..") and var name ? name : Content;

    /// <summary>Whether a path can only mean a folder.</summary>
    public static bool NamesFolder(string path) => path.EndsWith('/') || NameOf(path) == Content;

    /// <summary>Whether the source goes into the destination. Otherwise it becomes the destination.</summary>
    /// <param name="found">What is at the destination; null if nothing is.</param>
    /// <exception cref="IOException">It can do neither.</exception>
    internal static bool GoesInto(string destination, FileStatus? found, bool isFolder) =>
        found switch
        {
            { IsDirectory: true } => true,
            not null when isFolder || NamesFolder(destination) => throw new IOException(
                $"{destination} is not a folder. Remove it, or name another destination."
            ),
            null when !isFolder && NamesFolder(destination) => throw new IOException(
                $"There is no folder {destination}. Create it first, or name the new file."
            ),
            _ => false,
        };

    /// <summary>The parts of an entry's name. A leading slash means nothing.</summary>
    /// <exception cref="InvalidDataException">The name leads outside the destination, or is damaged.</exception>
    internal static string[] PartsOf(string entry)
    {
        string[] parts = [.. entry.Split('/').Where(part => part is not ("" or "."))];
        if (parts.Contains("..") || entry.Contains('\0'))
            throw new InvalidDataException($"Its entry '{entry}' leads outside the destination.");
        return Archives.NameText.IsDamaged(entry)
            ? throw new InvalidDataException($"The name of its entry '{entry}' is not valid UTF-8.")
            : parts;
    }
}
