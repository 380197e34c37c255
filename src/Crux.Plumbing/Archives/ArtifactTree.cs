using System.IO.Compression;
using Crux.Contracts.Files;
using Crux.Linux;

namespace Crux.Plumbing.Archives;

/// <summary>The checked entries of a future artifact, read from a file, a directory or a tar(.gz) archive.</summary>
/// <remarks>An archive is unpacked into a temporary directory, which <see cref="Dispose"/> removes.</remarks>
public sealed class ArtifactTree : IDisposable
{
    private const int TarMagicOffset = 257;

    private readonly SortedDictionary<string, ArtifactEntry> _entries = new(StringComparer.Ordinal);
    private readonly ArchiveLayout _layout;
    private DirectoryInfo? _temporary;

    private ArtifactTree(ArchiveLimits limits) => _layout = new ArchiveLayout(limits);

    /// <summary>The entries, sorted by name.</summary>
    public IReadOnlyCollection<ArtifactEntry> Entries => _entries.Values;

    /// <summary>Reads what is at <paramref name="path"/>. Archives are recognised by their content or their name.</summary>
    /// <exception cref="InvalidDataException">It is over a limit, or has an entry that is not allowed.</exception>
    /// <exception cref="IOException">It can't be read.</exception>
    /// <param name="scratch">A private directory in which to unpack an archive; by default the system's temporary one.</param>
    public static ArtifactTree Open(
        string path,
        ArchiveLimits limits,
        CancellationToken cancellationToken,
        string? scratch = null
    )
    {
        var tree = new ArtifactTree(limits);
        try
        {
            if (Directory.Exists(path))
                tree.AddContents(new DirectoryInfo(path), "", cancellationToken);
            else
                tree.AddFileOrArchive(path, limits, scratch, cancellationToken);
            tree._layout.CheckLinks();
            return tree;
        }
        catch (Exception problem)
        {
            tree.Dispose();
            if (problem is UnauthorizedAccessException)
                throw new IOException(problem.Message, problem);
            throw;
        }
    }

    /// <summary>The file at a normalized path, after following links; null if there is none.</summary>
    public ArtifactEntry? FindFile(string name) =>
        _entries.GetValueOrDefault(_layout.Resolve(name)) is { Source: not null } file ? file : null;

    /// <summary>Gives a file its run bit in the artifact. The file on this machine stays as it is.</summary>
    public void MakeExecutable(ArtifactEntry file) => _entries[file.Name] = file with { IsExecutable = true };

    /// <inheritdoc/>
    public void Dispose()
    {
        _temporary?.Delete(recursive: true);
        _temporary = null;
    }

    private static Stream Decompressed(string path)
    {
        var file = File.OpenRead(path);
        var isGzip = file.ReadByte() == 0x1F && file.ReadByte() == 0x8B;
        file.Position = 0;
        return isGzip ? new GZipStream(file, CompressionMode.Decompress) : file;
    }

    private static bool IsArchive(string path)
    {
        if (
            path.EndsWith(".tar", StringComparison.Ordinal)
            || path.EndsWith(".tar.gz", StringComparison.Ordinal)
            || path.EndsWith(".tgz", StringComparison.Ordinal)
        )
            return true;
        using var content = Decompressed(path);
        Span<byte> head = stackalloc byte[TarMagicOffset + 6];
        return content.ReadAtLeast(head, head.Length, throwOnEndOfStream: false) == head.Length
            && (head[TarMagicOffset..].SequenceEqual("ustar\0"u8) || head[TarMagicOffset..].SequenceEqual("ustar "u8));
    }

    private static void DemandRegularFile(string path)
    {
        if (!Posix.IsRegularFile(path))
            throw new InvalidDataException(
                $"{path} is a device, a pipe or a socket. An artifact holds only plain files, directories and links."
            );
    }

    private void AddFileOrArchive(
        string path,
        ArchiveLimits limits,
        string? scratch,
        CancellationToken cancellationToken
    )
    {
        DemandRegularFile(path);
        if (!IsArchive(path))
        {
            AddFile(
                Path.GetFileName(path),
                (FileInfo?)new FileInfo(path).ResolveLinkTarget(returnFinalTarget: true) ?? new FileInfo(path)
            );
            return;
        }
        _temporary = scratch is null
            ? Directory.CreateTempSubdirectory("crux-publish-")
            : Directory.CreateDirectory(Path.Join(scratch, Path.GetRandomFileName()));
        // Unpacking opens its directory to everybody, so it gets one inside the private one.
        var root = _temporary.CreateSubdirectory("tree");
        using var tar = Decompressed(path);
        new Extraction(root.FullName, limits, durable: false).Run(tar, cancellationToken);
        // gzip checks its CRC after the padding that follows the last entry.
        var padding = new byte[1 << 20];
        tar.ReadAtLeast(padding, padding.Length, throwOnEndOfStream: false);
        AddContents(root, "", cancellationToken);
    }

    private void AddContents(DirectoryInfo directory, string prefix, CancellationToken cancellationToken)
    {
        foreach (var entry in directory.EnumerateFileSystemInfos())
        {
            cancellationToken.ThrowIfCancellationRequested();
            // This also finds what an archive had, because unpacking has left U+FFFD in such a name.
            if (NameText.FindProblem(entry, prefix + entry.Name) is { } problem)
                throw new InvalidDataException(problem);
            var name = ArtifactPath.Normalize(prefix + entry.Name);
            if (entry.LinkTarget is { } target)
            {
                _layout.AddLink(name, target);
                _entries.Add(name, new ArtifactEntry(name) { LinkTarget = target });
            }
            else if (entry is DirectoryInfo inner)
            {
                _layout.AddDirectory(name);
                _entries.Add(name, new ArtifactEntry(name));
                AddContents(inner, name + "/", cancellationToken);
            }
            else
            {
                DemandRegularFile(entry.FullName);
                AddFile(name, (FileInfo)entry);
            }
        }
    }

    private void AddFile(string name, FileInfo file)
    {
        _layout.AddFile(name, file.Length);
        _entries.Add(
            name,
            new ArtifactEntry(name)
            {
                Source = file.FullName,
                SizeBytes = file.Length,
                IsExecutable = ArchiveModes.IsExecutable(file.UnixFileMode),
            }
        );
    }
}
