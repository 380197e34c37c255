using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Crux.Linux;
using Crux.Plumbing;

namespace Crux.Backups.Storage;

/// <summary>A repository in a directory.</summary>
/// <remarks>A call on a network file system may never return, so each runs on another thread and can be given up.</remarks>
internal sealed class FolderFiles(string folder) : IRepositoryFiles
{
    private const int ChunkBytes = 64 << 10;

    public async IAsyncEnumerable<(string Name, long Bytes)> ListAsync(
        string kind,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var top = new DirectoryInfo(Path.Combine(folder, kind));
        DirectoryInfo[] folders = await RunAsync(
            () => top.Exists ? top.GetDirectories().Append(top).ToArray() : [],
            cancellationToken
        );
        foreach (var inner in folders)
        {
            foreach (var file in await RunAsync(() => List(inner), cancellationToken))
                yield return file;
        }
    }

    public Task<long?> FindSizeAsync(RepositoryFile file, CancellationToken cancellationToken) =>
        RunAsync(
            () => DurableFile.IsThere(PathOf(file)) ? new FileInfo(PathOf(file)).Length : (long?)null,
            cancellationToken
        );

    public Task<Stream> OpenAsync(RepositoryFile file, long offset, long count, CancellationToken cancellationToken) =>
        RunAsync<Stream>(
            () =>
                new FileStream(PathOf(file), FileMode.Open, FileAccess.Read, FileShare.ReadWrite) { Position = offset },
            cancellationToken
        );

    public Task SaveAsync(
        RepositoryFile file,
        Stream content,
        Action progressed,
        CancellationToken cancellationToken
    ) => Task.Run(() => Save(PathOf(file), content, progressed), cancellationToken).WaitAsync(cancellationToken);

    public Task DeleteAsync(RepositoryFile file, CancellationToken cancellationToken) =>
        Task.Run(() => File.Delete(PathOf(file)), cancellationToken).WaitAsync(cancellationToken);

    public void Dispose() { }

    private static Task<T> RunAsync<T>(Func<T> call, CancellationToken cancellationToken) =>
        Task.Run(call, cancellationToken).WaitAsync(cancellationToken);

    // Another job's lock or partial file may go between the listing and the look at it.
    private static List<(string Name, long Bytes)> List(DirectoryInfo inner) =>
        [.. inner.GetFiles().Where(file => file.Exists).Select(file => (file.Name, file.Length))];

    private static void Save(string path, Stream content, Action progressed)
    {
        var parent = Directory.CreateDirectory(Path.GetDirectoryName(path)!).FullName;
        var partial = $"{path}-tmp-{RandomNumberGenerator.GetHexString(8)}";
        try
        {
            using (var file = File.Create(partial))
            {
                var buffer = new byte[ChunkBytes];
                while (content.Read(buffer) is > 0 and var count)
                {
                    file.Write(buffer, 0, count);
                    progressed();
                }
                DurableFile.Flush(file, partial);
            }
            File.Move(partial, path, overwrite: true);
            Libc.Flush(parent);
            Libc.Flush(Path.GetDirectoryName(parent)!);
        }
        finally
        {
            File.Delete(partial);
        }
    }

    private string PathOf(RepositoryFile file) => Path.Combine(folder, file.Path);
}
