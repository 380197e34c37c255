using Crux.Plumbing.Archives;
using Microsoft.Extensions.FileSystemGlobbing.Abstractions;

namespace Crux.Begat.Storage;

/// <summary>A folder that a glob searches. One whose name is not UTF-8 is refused, because it would seem empty.</summary>
internal sealed class GlobFolder(string path) : DirectoryInfoWrapper(new DirectoryInfo(path))
{
    /// <summary>Returns the path of a match.</summary>
    /// <exception cref="BuildException">It is not UTF-8, so the build would go on without that input.</exception>
    public static string DemandText(string match) =>
        NameText.IsDamaged(match)
            ? throw new BuildException(
                $"The name of '{match}' is not valid UTF-8. Rename it, or exclude it from the glob with '!'."
            )
            : match;

    public override IEnumerable<FileSystemInfoBase> EnumerateFileSystemInfos()
    {
        DemandText(FullName);
        return base.EnumerateFileSystemInfos()
            .Select(entry => entry is DirectoryInfoBase ? new GlobFolder(entry.FullName) : entry);
    }
}
