namespace Crux.Compose.Translating;

/// <summary>What a folder beside the Compose file holds. The search ends at the first thing that rules out shipping it.</summary>
internal sealed class FolderSurvey
{
    /// <summary>What is larger is taken for data, such as a collection of films, and stays on the node.</summary>
    public const long MaxBytes = 1L << 30;

    private const int MaxEntries = 50_000;

    /// <exception cref="IOException">It can't be read.</exception>
    public FolderSurvey(IProjectFiles files, string source)
    {
        var open = new Stack<string>([source]);
        while (Problem is null && open.TryPop(out var folder))
        {
            var paths = files.List(folder, MaxEntries + 1 - Entries);
            if (paths.Count == 0 && folder != source)
                EmptyFolders.Add(folder);
            foreach (var path in paths.TakeWhile(_ => Problem is null))
                Problem = Add(path, files.Find(path), open);
        }
    }

    /// <summary>Why it can't be shipped, as the predicate of a sentence; null if it can.</summary>
    public string? Problem { get; }

    /// <summary>By absolute path.</summary>
    public SortedDictionary<string, FileEntry> Files { get; } = new(StringComparer.Ordinal);

    public SortedSet<string> EmptyFolders { get; } = new(StringComparer.Ordinal);

    public int Entries { get; private set; }

    public long SizeBytes { get; private set; }

    /// <summary>Whether a file is only there so that git keeps its folder.</summary>
    public static bool IsPlaceholder(string path) => Path.GetFileName(path) is ".gitkeep" or ".gitignore" or ".keep";

    private string? Add(string path, FileEntry? entry, Stack<string> open)
    {
        // .NET has put U+FFFD in place of the bytes, so the path leads to no file or to another.
        if (Path.GetFileName(path).Contains('\uFFFD', StringComparison.Ordinal))
            return "has a name in it that is not valid UTF-8";
        if (entry is not { IsLink: false })
            return "has a symbolic link in it";
        Entries++;
        SizeBytes += entry.SizeBytes;
        if (entry.IsFolder)
            open.Push(path);
        else
            Files[path] = entry;
        return Entries > MaxEntries || SizeBytes > MaxBytes ? "is too large to ship" : null;
    }
}
