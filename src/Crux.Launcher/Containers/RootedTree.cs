using Crux.Launcher.Launching;
using Crux.Linux;

namespace Crux.Launcher.Containers;

/// <summary>Resolves paths as a process would whose root is this directory, so no link and no <c>..</c> leads outside.</summary>
/// <remarks>
/// Nobody else may change the tree meanwhile. A resolved path is a <see cref="RawPath"/>: the file classes of .NET must not get it,
/// because they could reach another file, and through a link of that name leave the tree.
/// </remarks>
public sealed class RootedTree(string root)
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
            var next =
                part != ".." ? Path.Join(current, part)
                : current == root ? root
                : Path.GetDirectoryName(current)!;
            if (part == ".." || (open.Count == 0 && !followLast) || RawFiles.Inspect(next) is not { IsLink: true })
            {
                current = next;
                continue;
            }
            if (++links > MaxLinks)
                throw new InvalidDataException($"The symbolic links in '{path}' form a loop.");
            var target = RawFiles.ReadLink(next);
            current = target[0] == '/' ? root : current;
            foreach (var inner in Enumerable.Reverse(PartsOf(target)))
                open.Push(inner);
        }
        return current;
    }

    public static string[] PartsOf(string path) => [.. path.Split('/').Where(part => part is not ("" or "."))];

    public static bool IsDirectory(string resolved) => RawFiles.Inspect(resolved) is { IsDirectory: true };

    /// <summary>Removes whatever is there, and follows no link.</summary>
    public static void Remove(string resolved)
    {
        if (RawFiles.Inspect(resolved) is not { } found)
            return;
        if (found.IsDirectory)
            Trash.Delete(resolved);
        else
            RawFiles.Delete(resolved);
    }

    /// <summary>Removes all that is in a directory.</summary>
    public static void Empty(string resolved) =>
        RawFiles.List(resolved).ForEach(name => Remove(Path.Join(resolved, name)));
}
