using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Crux.Linux;

/// <summary>Files as one process sees them. The kernel resolves each path, so others may change the tree meanwhile.</summary>
/// <remarks>Every method throws <see cref="IOException"/> if the kernel refuses.</remarks>
public sealed class FileTree
{
    private const int MaxLinks = 40,
        MaxAttempts = 64;
    private const int Missing = 2,
        NotDirectory = 20;

    private readonly SafeFileHandle? _start;
    private readonly long _limits;
    private readonly string _shownStart;

    private FileTree(SafeFileHandle? start, long limits, string shownStart)
    {
        _start = start;
        _limits = limits;
        _shownStart = shownStart;
    }

    /// <summary>Those of this process.</summary>
    public static FileTree Own { get; } = new(null, 0, "");

    /// <summary>Those of a process with this root directory. No link and no <c>..</c> leads outside, not even a link of <c>/proc</c>.</summary>
    public static FileTree Rooted(SafeFileHandle root) => new(root, MountTree.InRoot | MountTree.NoMagicLinks, "");

    /// <summary>Those below a folder. A path through any link is refused.</summary>
    public static FileTree Below(OpenFolder folder) =>
        new(folder.Handle, MountTree.Beneath | MountTree.NoLinks, folder.Shown);

    /// <summary>Null if there is no such folder.</summary>
    public OpenFolder? FindFolder(string path)
    {
        var shown = Path.Join(_shownStart, path);
        for (var attempt = 1; ; attempt++)
        {
            if (MountTree.TryOpen(_start, path.Length == 0 ? "." : $"{path}/.", _limits, out var error) is { } handle)
                return new(handle, shown);
            if (error is Missing or NotDirectory)
                return null;
            // The kernel gives up on ".." while anything on the machine is renamed or mounted.
            if (error != Libc.TryAgain || attempt == MaxAttempts)
                throw new IOException($"Can't open {shown}: {Marshal.GetPInvokeErrorMessage(error)}.");
        }
    }

    /// <summary>The folder that holds a path, and the name in it, which may be free. Null if there is no such folder.</summary>
    /// <param name="followLast">Whether a link at the end of the path stands for its target.</param>
    /// <returns>The name is "." if the path ends in no name. The caller disposes the folder.</returns>
    public (OpenFolder Folder, string Name)? Locate(string path, bool followLast)
    {
        var open = path;
        for (var links = 0; links <= MaxLinks; links++)
        {
            var trimmed = open.TrimEnd('/');
            var name = Path.GetFileName(trimmed);
            if (name is "" or "." or "..")
                return FindFolder(open) is { } whole ? (whole, ".") : null;
            var above = trimmed[..^name.Length];
            if (FindFolder(above) is not { } folder)
                return null;
            if (!followLast || folder.Inspect(name) is not { IsLink: true })
                return (folder, name);
            using (folder)
                open = Path.Combine(above, folder.ReadLink(name));
        }
        throw new IOException($"The symbolic links in {path} form a loop.");
    }
}
