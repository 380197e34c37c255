using Microsoft.Win32.SafeHandles;

namespace Crux.Linux;

/// <summary>Visits a directory tree of any depth and with any names. It follows no link, even if the tree changes meanwhile.</summary>
public static class TreeWalk
{
    /// <summary>Directories below this depth are closed while their children are visited, so a deep tree needs few descriptors.</summary>
    private const int MaxOpenDirectories = 64;

    /// <param name="visit">Gets each entry with its open parent, beginning with the tree itself. Returns whether to enter it.</param>
    /// <param name="leave">Gets each entry that was to be entered, after its content.</param>
    /// <exception cref="IOException">The tree's parent can't be opened, or a deep directory was moved meanwhile.</exception>
    public static void Run(
        string tree,
        Func<SafeFileHandle, byte[], bool> visit,
        Action<SafeFileHandle, byte[]>? leave = null
    )
    {
        tree = Path.TrimEndingDirectorySeparator(Path.GetFullPath(tree));
        var levels = new Stack<Level>();
        levels.Push(
            new(Libc.Open(Path.GetDirectoryName(tree) ?? tree, Libc.PathOnly), [RawPath.Encode(Path.GetFileName(tree))])
        );
        try
        {
            while (levels.Count > 1 || levels.Peek().Names.Count > 0)
            {
                var level = levels.Peek();
                if (level.Names.Count == 0)
                {
                    level = Ascend(levels, tree);
                    leave?.Invoke(level.Handle, level.Names[^1]);
                }
                else if (visit(level.Handle, level.Names[^1]))
                {
                    if (TryDescend(levels))
                        continue;
                    leave?.Invoke(level.Handle, level.Names[^1]);
                }
                level.Names.RemoveAt(level.Names.Count - 1);
            }
        }
        finally
        {
            foreach (var level in levels)
                level.Handle.Dispose();
        }
    }

    private static bool TryDescend(Stack<Level> levels)
    {
        var parent = levels.Peek();
        if (DirectoryEntries.Open(parent.Handle, parent.Names[^1]) is not { } child)
            return false;
        levels.Push(new(child, DirectoryEntries.List(child)));
        if (levels.Count > MaxOpenDirectories)
        {
            parent.Id = IdOf(parent.Handle);
            parent.Handle.Dispose();
        }
        return true;
    }

    private static Level Ascend(Stack<Level> levels, string tree)
    {
        using var child = levels.Pop().Handle;
        var parent = levels.Peek();
        if (!parent.Handle.IsClosed)
            return parent;
        parent.Handle = DirectoryEntries.Open(child, "..\0"u8)
            ?? throw new IOException($"A directory in {tree} can't be opened again.");
        // If the child was moved, ".." may lead out of the tree.
        return IdOf(parent.Handle) is { } id && id == parent.Id
            ? parent
            : throw new IOException($"A directory in {tree} was moved meanwhile.");
    }

    private static (ulong, ulong)? IdOf(SafeFileHandle directory) => DirectoryEntries.Inspect(directory, "\0"u8)?.Id;

    /// <summary>A directory on the way to the present entry. Its last name is the one that is being visited.</summary>
    private sealed class Level(SafeFileHandle handle, List<byte[]> names)
    {
        public SafeFileHandle Handle { get; set; } = handle;

        public List<byte[]> Names => names;

        public (ulong, ulong)? Id { get; set; }
    }
}
