namespace Crux.Compose;

/// <summary>The files of this machine.</summary>
/// <param name="ownerOf">Tells the uid and the gid of a file. Without it, modes and owners don't count.</param>
public sealed class DiskFiles(Func<string, (uint User, uint Group)>? ownerOf = null) : IProjectFiles
{
    /// <inheritdoc/>
    public FileEntry? Find(string path)
    {
        try
        {
            var link = new FileInfo(path).LinkTarget is null
                ? null
                : File.ResolveLinkTarget(path, returnFinalTarget: true);
            var file = new FileInfo(link?.FullName ?? path);
            return Directory.Exists(path) ? WithAccess(new(true, link is not null, 0), new DirectoryInfo(file.FullName))
                : file.Exists ? WithAccess(new(false, link is not null, file.Length), file)
                : null;
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return null;
        }
    }

    /// <inheritdoc/>
    public IReadOnlyList<string> List(string folder, int atMost) =>
        Reading<IReadOnlyList<string>>(() => [.. Directory.EnumerateFileSystemEntries(folder).Take(atMost)]);

    /// <inheritdoc/>
    public byte[] Read(string path, int atMost) =>
        Reading(() =>
        {
            var entry = Find(path) ?? throw new IOException("There is no such file.");
            if (entry.IsFolder)
                throw new IOException("It is a folder.");
            // A pipe has no size either, and opening it would wait for ever.
            if (entry.SizeBytes == 0)
                return [];
            using var file = File.OpenRead(path);
            var bytes = new byte[Math.Min(entry.SizeBytes, atMost)];
            return bytes[..file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false)];
        });

    private FileEntry WithAccess(FileEntry entry, FileSystemInfo file) =>
        ownerOf is null ? entry : entry with { Mode = file.UnixFileMode, Owner = ownerOf(file.FullName) };

    private static T Reading<T>(Func<T> read)
    {
        try
        {
            return read();
        }
        catch (UnauthorizedAccessException denied)
        {
            throw new IOException("This user may not read it.", denied);
        }
    }
}
