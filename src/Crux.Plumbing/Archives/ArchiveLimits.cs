namespace Crux.Plumbing.Archives;

/// <summary>How large an artifact may be once it is unpacked. An archive over a limit is refused.</summary>
/// <param name="MaxBytes">The sum of all file sizes.</param>
/// <param name="MaxEntries">Files, directories and links, including the directories that a path implies.</param>
public sealed record ArchiveLimits(long MaxBytes, int MaxEntries)
{
    /// <summary>8 GiB and 100,000 entries.</summary>
    public static ArchiveLimits Default { get; } = new(8L << 30, 100_000);
}
