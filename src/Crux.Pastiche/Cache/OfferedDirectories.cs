using System.Security.Cryptography;
using Crux.Contracts.Files;
using Crux.Linux;

namespace Crux.Pastiche.Cache;

/// <summary>Local directories whose files are copied into the cache on request. A file is hashed once, and again when it changes.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class OfferedDirectories(
    IList<string> directories,
    FileStore store,
    CacheSpace space,
    PasticheReporter reporter
) : IDisposable
{
    /// <summary>Files looked at in one directory tree. The rest are not offered.</summary>
    private const int MaxFiles = 100_000;

    private static readonly EnumerationOptions WithoutLinks = new()
    {
        RecurseSubdirectories = true,
        AttributesToSkip = FileAttributes.ReparsePoint,
    };

    private readonly SemaphoreSlim _searching = new(1);
    private readonly Dictionary<string, (FileVersion Version, Checksum Sum)> _known = [];

    /// <summary>Whether the cache has the file afterwards.</summary>
    /// <exception cref="DiskException">The file is there, and the cache has no room.</exception>
    public async Task<bool> ImportAsync(Checksum sum, CancellationToken cancellationToken)
    {
        if (directories.Count == 0)
            return false;
        await _searching.WaitAsync(cancellationToken);
        try
        {
            if (store.Find(sum) is not null)
                return true;
            var paths = await Disk.RunAsync(() => directories.SelectMany(ListFiles).ToList());
            foreach (var gone in _known.Keys.Except(paths).ToList())
                _known.Remove(gone);
            foreach (var path in paths.OrderByDescending(path => _known.GetValueOrDefault(path).Sum == sum))
            {
                if (await TryImportAsync(path, sum, cancellationToken))
                    return true;
            }
            return false;
        }
        finally
        {
            _searching.Release();
        }
    }

    public void Dispose() => _searching.Dispose();

    private List<string> ListFiles(string directory)
    {
        try
        {
            return [.. Directory.EnumerateFiles(directory, "*", WithoutLinks).Take(MaxFiles)];
        }
        catch (Exception problem) when (PasticheFault.IsOfDisk(problem))
        {
            reporter.OfferUnreadable(directory, problem.Message);
            return [];
        }
    }

    private async Task<bool> TryImportAsync(string path, Checksum sum, CancellationToken cancellationToken)
    {
        try
        {
            var version = Posix.VersionOf(path);
            var isKnown = _known.TryGetValue(path, out var known) && known.Version == version;
            if (
                (isKnown && known.Sum != sum)
                || !Posix.IsRegularFile(path)
                || new FileInfo(path).Length > PasticheLimits.MaxFileBytes
            )
                return false;
            await using var content = new FileStream(
                path,
                FileMode.Open,
                FileAccess.Read,
                FileShare.ReadWrite,
                PasticheLimits.ChunkBytes
            );
            if (!isKnown)
                _known[path] = known = (
                    version,
                    Checksum.FromHash(await SHA256.HashDataAsync(content, cancellationToken))
                );
            if (known.Sum != sum)
                return false;
            content.Position = 0;
            using var incoming = new IncomingFile(store, space);
            await incoming.OpenAsync(content.Length, cancellationToken);
            await incoming.ReceiveAsync(buffer => content.ReadAsync(buffer, cancellationToken), [], cancellationToken);
            if (incoming.Sum == sum)
                await incoming.CommitAsync();
            return incoming.Sum == sum;
        }
        catch (Exception problem)
            when (problem is InvalidDataException || (PasticheFault.IsOfDisk(problem) && problem is not DiskException))
        {
            reporter.OfferUnreadable(path, problem.Message);
            return false;
        }
    }
}
