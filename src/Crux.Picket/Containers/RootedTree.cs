namespace Crux.Picket.Containers;

/// <summary>Resolves paths as a process would whose root is this directory, so no link and no <c>..</c> leads outside.</summary>
/// <remarks>Nobody else may change the tree meanwhile.</remarks>
internal sealed class RootedTree(string root)
{
    private const int MaxLinks = 40;

    public string Root => root;

    /// <summary>The path on the machine. None of its parts below the root is a link, except the last if <paramref name="followLast"/> is false.</summary>
    /// <exception cref="InvalidDataException">Links form a loop.</exception>
    public string Resolve(string path, bool followLast = true)
    {
        var (open, current, links) = (new Stack<string>(Enumerable.Reverse(PartsOf(path))), root, 0);
        while (open.TryPop(out var part))
        {
            var next = part != ".." ? Path.Join(current, part) : current == root ? root : Path.GetDirectoryName(current)!;
            if (part == ".." || (open.Count == 0 && !followLast) || new FileInfo(next).LinkTarget is not { } target)
            {
                current = next;
                continue;
            }
            if (++links > MaxLinks)
                throw new InvalidDataException($"The symbolic links in '{path}' form a loop.");
            current = target[0] == '/' ? root : current;
            foreach (var inner in Enumerable.Reverse(PartsOf(target)))
                open.Push(inner);
        }
        return current;
    }

    public static string[] PartsOf(string path) => [.. path.Split('/').Where(part => part is not ("" or "."))];

    public static bool IsDirectory(string resolved) => new DirectoryInfo(resolved) is { Exists: true, LinkTarget: null };

    /// <summary>Removes whatever is there, and follows no link.</summary>
    public static void Remove(string resolved)
    {
        if (IsDirectory(resolved))
            Directory.Delete(resolved, recursive: true);
        else if (Directory.Exists(Path.GetDirectoryName(resolved)))
            File.Delete(resolved);
    }
}
