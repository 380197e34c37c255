using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;

namespace Crux.Backups.Storage;

/// <summary>A repository as one job of a node gets it: the node can add files, and can change or delete none but its own locks.</summary>
/// <remarks>
/// The job's snapshots stay in memory, and only the leader's <see cref="CommitAsync"/> stores one.
/// Otherwise a node could write receipts, and so have retention delete other snapshots.
/// </remarks>
/// <param name="mayAdd">False for a restore.</param>
internal sealed class AppendOnlyFiles(IRepositoryFiles stored, bool mayAdd) : IRepositoryFiles
{
    /// <summary>Further ones are refused. A job makes one for each pass, and each has under 1 KiB.</summary>
    private const int MaxHeldSnapshots = 16,
        MaxSnapshotBytes = 64 << 10;

    /// <summary>Further ones are refused. restic has two while it renews one, and a run that was killed leaves one.</summary>
    private const int MaxOwnLocks = 16;

    private readonly ConcurrentDictionary<RepositoryFile, byte[]> _held = [];
    private readonly ConcurrentDictionary<RepositoryFile, bool> _ownLocks = [];

    public async IAsyncEnumerable<(string Name, long Bytes)> ListAsync(
        string kind,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        await foreach (var file in stored.ListAsync(kind, cancellationToken))
            yield return file;
        foreach (var (file, content) in _held.Where(it => it.Key.Kind == kind))
            yield return (file.Name, content.Length);
    }

    public async Task<long?> FindSizeAsync(RepositoryFile file, CancellationToken cancellationToken) =>
        _held.TryGetValue(file, out var content) ? content.Length : await stored.FindSizeAsync(file, cancellationToken);

    public async Task<Stream> OpenAsync(
        RepositoryFile file,
        long offset,
        long count,
        CancellationToken cancellationToken
    ) =>
        _held.TryGetValue(file, out var content)
            ? new MemoryStream(content, (int)offset, (int)count)
            : await stored.OpenAsync(file, offset, count, cancellationToken);

    /// <exception cref="RefusedChangeException">The job may not add it, or its content is not what its name says.</exception>
    public async Task SaveAsync(
        RepositoryFile file,
        Stream content,
        Action progressed,
        CancellationToken cancellationToken
    )
    {
        if (!mayAdd || file.Kind is "" or RepositoryFile.Keys)
            throw new RefusedChangeException($"This job may not write {file.Path}.");
        if (Convert.ToHexStringLower(await SHA256.HashDataAsync(content, cancellationToken)) != file.Name)
            throw new RefusedChangeException(
                $"The content of {file.Path} does not have that checksum. Check the node's memory."
            );
        content.Position = 0;

        // The name is the checksum, so a file that exists has this content: restic has repeated a request.
        if (await FindSizeAsync(file, cancellationToken) is not null)
            return;
        if (file.Kind == RepositoryFile.Snapshots)
        {
            await HoldAsync(file, content, cancellationToken);
            return;
        }
        if (file.Kind == RepositoryFile.Locks)
            NoteLock(file);
        await stored.SaveAsync(file, content, progressed, cancellationToken);
    }

    /// <exception cref="RefusedChangeException">It is no lock of this job.</exception>
    public async Task DeleteAsync(RepositoryFile file, CancellationToken cancellationToken)
    {
        if (!_ownLocks.ContainsKey(file))
            throw new RefusedChangeException($"This job may not delete {file.Path}.");
        await stored.DeleteAsync(file, cancellationToken);
        _ownLocks.TryRemove(file, out _);
    }

    /// <summary>Stores one of the job's snapshots, and returns it.</summary>
    /// <param name="id">Its id, or the start of that.</param>
    public async Task<RepositoryFile> CommitAsync(string id, CancellationToken cancellationToken)
    {
        var named = _held.Where(it => id.Length > 0 && it.Key.Name.StartsWith(id, StringComparison.Ordinal)).ToList();
        if (named is not [var (file, content)])
            throw new BackupException("The node has named a snapshot that it has not sent.");

        using var stream = new MemoryStream(content);
        await stored.SaveAsync(file, stream, () => { }, cancellationToken);
        return file;
    }

    /// <summary>Deletes the locks that the job has left, as when its node has died.</summary>
    public async Task UnlockAsync(CancellationToken cancellationToken)
    {
        foreach (var file in _ownLocks.Keys)
            await DeleteAsync(file, cancellationToken);
    }

    public void Dispose() => stored.Dispose();

    private async Task HoldAsync(RepositoryFile file, Stream content, CancellationToken cancellationToken)
    {
        if (_held.Count >= MaxHeldSnapshots || content.Length > MaxSnapshotBytes)
            throw new RefusedChangeException("This job has written too many snapshots, or too large a one.");

        var bytes = new byte[content.Length];
        await content.ReadExactlyAsync(bytes, cancellationToken);
        _held[file] = bytes;
    }

    private void NoteLock(RepositoryFile file)
    {
        if (_ownLocks.Count >= MaxOwnLocks)
            throw new RefusedChangeException("This job has written too many locks.");
        _ownLocks[file] = true;
    }
}
