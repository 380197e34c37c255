using Crux.Contracts.Files;

namespace Crux.Pastiche.Cache;

/// <summary>The paths below pastiche's folder. Every file is named by the digits of a checksum.</summary>
internal sealed class CacheLayout(string root)
{
    public string Root => root;

    public string Files { get; } = Path.Join(root, "v1");

    public string Partials { get; } = Path.Join(root, "partial");

    public string Tables { get; } = Path.Join(root, "tables");

    public string Checks { get; } = Path.Join(root, "checks");

    /// <summary>Its modification time is the end of the last scrub.</summary>
    public string ScrubStamp { get; } = Path.Join(root, "scrubbed");

    public static IEnumerable<(Checksum Sum, FileInfo File)> List(string directory) =>
        from file in Disk.List(directory)
        where Checksum.TryParse(file.Name, out var sum, out _) && sum.Hex == file.Name && file.Exists
        select (Checksum.Parse(file.Name), file);

    public string FileOf(Checksum sum) => Path.Join(Files, sum.Hex);

    public string PartialOf(Checksum sum) => Path.Join(Partials, sum.Hex);

    public string TableOf(Checksum sum) => Path.Join(Tables, sum.Hex);

    public string ChecksOf(Checksum sum) => Path.Join(Checks, sum.Hex);

    /// <summary>The folder that has an empty file for each copy with this mark.</summary>
    public string FolderOf(FileMarks mark) => Path.Join(root, mark == FileMarks.Pinned ? "pinned" : "standalone");

    public string NewTemporary() => Path.Join(Files, $".crux-{Path.GetRandomFileName()}.tmp");
}
