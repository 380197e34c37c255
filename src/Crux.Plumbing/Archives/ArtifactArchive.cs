using System.Formats.Tar;

namespace Crux.Plumbing.Archives;

/// <summary>Packs and unpacks artifacts. An artifact is one uncompressed tar archive in GNU format, sorted by name, with no times and no owners.</summary>
public static class ArtifactArchive
{
    /// <summary>
    /// Unpacks an uncompressed tar archive and flushes the result to disk. Nothing is written outside <paramref name="emptyDirectory"/>, and no link leads outside it.
    /// Directories and executable files get mode 0755, other files 0644. After a failure the directory is empty again.
    /// </summary>
    /// <param name="emptyDirectory">Made if it is missing. Nobody else may write to it meanwhile.</param>
    /// <exception cref="InvalidDataException">The archive is damaged, is over a limit, or has an entry that is not allowed.</exception>
    /// <exception cref="IOException">The disk is full or refuses, or the directory is not empty.</exception>
    public static void Unpack(Stream tar, string emptyDirectory, ArchiveLimits? limits = null) =>
        new Extraction(emptyDirectory, limits ?? ArchiveLimits.Default, durable: true).Run(tar, CancellationToken.None);

    /// <summary>Writes the archive of <paramref name="entries"/>. The same names, contents and run bits always give the same bytes.</summary>
    /// <exception cref="IOException">A file can't be read, or its size has changed.</exception>
    public static async Task PackAsync(
        IEnumerable<ArtifactEntry> entries,
        Stream tar,
        CancellationToken cancellationToken
    )
    {
        await using var writer = new TarWriter(tar, TarEntryFormat.Gnu, leaveOpen: true);
        foreach (var entry in entries.OrderBy(entry => entry.Name, StringComparer.Ordinal))
        {
            await using var content = entry.Source is null ? null : File.OpenRead(entry.Source);
            var header = entry switch
            {
                { LinkTarget: { } target } => new GnuTarEntry(TarEntryType.SymbolicLink, entry.Name)
                {
                    LinkName = target,
                },
                { Source: null } => new GnuTarEntry(TarEntryType.Directory, entry.Name + "/"),
                _ => new GnuTarEntry(TarEntryType.RegularFile, entry.Name) { DataStream = content },
            };
            header.Mode = ArchiveModes.Of(content is null || entry.IsExecutable);
            header.ModificationTime = DateTimeOffset.UnixEpoch;
            await writer.WriteEntryAsync(header, cancellationToken);
            if (content is not null && content.Position != entry.SizeBytes)
                throw new IOException(
                    $"{entry.Source} changed while it was read. Wait until it is complete, and try again."
                );
        }
    }
}
