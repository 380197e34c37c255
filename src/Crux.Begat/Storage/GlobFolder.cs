using Crux.Begat.Rules;
using Crux.Plumbing.Archives;
using Microsoft.Extensions.FileSystemGlobbing;
using Microsoft.Extensions.FileSystemGlobbing.Abstractions;

namespace Crux.Begat.Storage;

/// <summary>A folder that a glob searches. One whose name is not UTF-8 is refused, because it would seem empty.</summary>
internal sealed class GlobFolder(string path) : DirectoryInfoWrapper(new DirectoryInfo(path))
{
    /// <summary>The sorted files that match some patterns; one that starts with ! excludes.</summary>
    public static List<string> Match(string root, IEnumerable<string> patterns, Func<string, bool> isFile)
    {
        var matcher = new Matcher(StringComparison.Ordinal)
            .AddExclude($"**/{FileNames.CacheFolder}")
            .AddExclude("**/.git");
        foreach (var pattern in patterns)
            _ = pattern.StartsWith('!') ? matcher.AddExclude(pattern[1..]) : matcher.AddInclude(pattern);
        var matches = matcher.Execute(new GlobFolder(root)).Files.Select(file => DemandText(file.Path));
        return [.. matches.Where(isFile).Order(StringComparer.Ordinal)];
    }

    /// <summary>Returns the path of a match.</summary>
    /// <exception cref="BuildException">It is not UTF-8, so the build would go on without that input.</exception>
    private static string DemandText(string match) =>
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
