using System.Formats.Tar;
using Crux.Contracts.Files;
using Crux.Linux;

namespace Crux.Plumbing.Archives;

/// <summary>Writes one tar archive into an empty directory.</summary>
/// <remarks>Symbolic links are made last, after all of them are checked, so no write passes through one.</remarks>
/// <param name="durable">Whether to flush every file and directory to disk.</param>
internal sealed class Extraction(string root, ArchiveLimits limits, bool durable)
{
    /// <summary>One entry's header with its long names and extended attributes. A larger one is refused.</summary>
    private const int MaxHeaderBytes = 64 << 10;

    private const int CopyBytes = 256 << 10;

    private readonly ArchiveLayout _layout = new(limits);

    /// <summary>Unpacks <paramref name="tar"/>. After a failure the directory is empty again.</summary>
    public void Run(Stream tar, CancellationToken cancellationToken)
    {
        if (Directory.CreateDirectory(root).EnumerateFileSystemInfos().Any())
            throw new IOException($"{root} is not empty, so nothing was unpacked into it.");
        try
        {
            WriteEntries(tar, cancellationToken);
            Finish();
        }
        catch (Exception problem)
        {
            Clear();
            if (problem is UnauthorizedAccessException)
                throw new IOException(problem.Message, problem);
            throw;
        }
    }

    private static TarEntry? Next(TarReader reader, BudgetedStream input)
    {
        input.BudgetBytes = MaxHeaderBytes;
        try
        {
            return reader.GetNextEntry();
        }
        catch (Exception problem)
            when (problem
                    is InvalidDataException
                        or EndOfStreamException
                        or FormatException
                        or OverflowException
                        or ArgumentException
                        or NotSupportedException
                        or InvalidOperationException
            )
        {
            throw new InvalidDataException(
                $"The archive is damaged, or is not a tar archive that Crux can read: {problem.Message}",
                problem
            );
        }
    }

    private void WriteEntries(Stream tar, CancellationToken cancellationToken)
    {
        using var input = new BudgetedStream(tar, cancellationToken);
        using var reader = new TarReader(input, leaveOpen: true);
        // The layout does not count repeated directories and global headers, and a bomb could consist of those.
        for (var headers = 0L; Next(reader, input) is { } entry; headers++)
        {
            if (headers > 2L * limits.MaxEntries)
                throw new InvalidDataException(
                    $"The archive has more than {limits.MaxEntries:N0} entries, which is the limit."
                );
            input.BudgetBytes = long.MaxValue;
            if (entry.EntryType != TarEntryType.GlobalExtendedAttributes)
                Write(entry, ArtifactPath.Normalize(entry.Name));
        }
    }

    private void Write(TarEntry entry, string path)
    {
        switch (entry.EntryType)
        {
            case TarEntryType.Directory:
                _layout.AddDirectory(path);
                break;
            case TarEntryType.SymbolicLink:
                _layout.AddLink(path, entry.LinkName);
                break;
            case TarEntryType.HardLink:
                var original = ArtifactPath.Normalize(entry.LinkName);
                _layout.AddCopy(path, original);
                using (var content = File.OpenRead(Path.Join(root, original)))
                    WriteFile(path, content, content.Length, File.GetUnixFileMode(content.SafeFileHandle));
                break;
            case TarEntryType.RegularFile
            or TarEntryType.V7RegularFile
            or TarEntryType.ContiguousFile when !IsSparse(entry):
                _layout.AddFile(path, entry.Length);
                WriteFile(path, entry.DataStream ?? Stream.Null, entry.Length, entry.Mode);
                break;
            default:
                throw new InvalidDataException(
                    $"'{path}' is a device, a pipe or a sparse file. An artifact holds only plain files, directories and links."
                );
        }
    }

    private static bool IsSparse(TarEntry entry) =>
        entry is PaxTarEntry pax
        && pax.ExtendedAttributes.Keys.Any(key => key.StartsWith("GNU.sparse.", StringComparison.Ordinal));

    private void WriteFile(string path, Stream content, long sizeBytes, UnixFileMode mode)
    {
        Directory.CreateDirectory(Path.Join(root, ArchiveLayout.ParentOf(path)), ArchiveModes.Executable);
        var options = new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.Write,
            BufferSize = 0,
            UnixCreateMode = DurableFile.OwnerOnly,
        };
        using var file = new FileStream(Path.Join(root, path), options);
        content.CopyTo(file, CopyBytes);
        if (file.Position != sizeBytes)
            throw new InvalidDataException($"The archive ends in the middle of '{path}'. Make or download it again.");
        File.SetUnixFileMode(file.SafeFileHandle, ArchiveModes.Of(ArchiveModes.IsExecutable(mode)));
        if (durable)
            DurableFile.Flush(file, file.Name);
    }

    private void Finish()
    {
        var links = _layout.CheckLinks();
        var directories = _layout
            .Directories.Select(path => Path.Join(root, path))
            .Order(StringComparer.Ordinal)
            .ToList();
        foreach (var directory in directories)
            Directory.CreateDirectory(directory, ArchiveModes.Executable).UnixFileMode = ArchiveModes.Executable;
        foreach (var (path, target) in links)
            File.CreateSymbolicLink(Path.Join(root, path), target);
        if (durable)
            directories.ForEach(Posix.FlushDirectory);
    }

    private void Clear()
    {
        try
        {
            foreach (var entry in new DirectoryInfo(root).GetFileSystemInfos())
            {
                if (entry is DirectoryInfo { LinkTarget: null } directory)
                    directory.Delete(recursive: true);
                else
                    File.Delete(entry.FullName);
            }
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            // The caller gets the first failure, which is the cause.
        }
    }
}
