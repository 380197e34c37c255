using System.Buffers;
using System.Security.Cryptography;
using Crux.Contracts.Files;

namespace Crux.Pastiche.Cache;

/// <summary>Checks whole copies against their checksums. It deletes a damaged copy, keeps one that it can't read, and rebuilds its piece hashes.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class Verifier(FileStore store, CancellationToken stopping)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<CachedFile, Task<PieceTable?>> _running = [];

    /// <summary>Whether an intact copy is here.</summary>
    public async Task<bool> VerifyAsync(Checksum sum, CancellationToken cancellationToken) =>
        (store.Find(sum) ?? store.FindUnreadable(sum)) is { } file
        && await VerifyAsync(file).WaitAsync(cancellationToken) is not null;

    /// <summary>The table of an intact copy; null if it is damaged or unreadable. Concurrent calls share one reading.</summary>
    public Task<PieceTable?> VerifyAsync(CachedFile file)
    {
        lock (_gate)
            return _running.TryGetValue(file, out var running)
                ? running
                : _running[file] = Task.Run(() => ShareAsync(file), CancellationToken.None);
    }

    /// <summary>The same for one caller, at a limited rate.</summary>
    public async Task<PieceTable?> ReadAsync(CachedFile file, RateLimit? rate)
    {
        using var content = Disk.TryOpen(store.Layout.FileOf(file.Sum));
        using var whole = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        using var buffer = MemoryPool<byte>.Shared.Rent(PasticheLimits.PieceBytes);
        var (table, hashes, checks) = (
            store.Hashes.ReadTable(file),
            new ArrayBufferWriter<byte>(),
            new ArrayBufferWriter<byte>()
        );
        var isLost = content is null
            ? Disk.IsMissing(store.Layout.FileOf(file.Sum))
            : RandomAccess.GetLength(content) != file.SizeBytes;
        var isReadable = content is not null && !isLost;
        for (var offset = 0L; isReadable && offset < file.SizeBytes; offset += PasticheLimits.PieceBytes)
        {
            var piece = buffer.Memory[..(int)Math.Min(PasticheLimits.PieceBytes, file.SizeBytes - offset)];
            if (rate is not null)
                await rate.WaitAsync(piece.Length, stopping);
            await Task.Yield();
            stopping.ThrowIfCancellationRequested();
            isReadable = Disk.TryRead(content!, piece.Span, offset);
            whole.AppendData(piece.Span);
            PieceChecks.Append(checks, piece.Span);
            if (table is null)
                hashes.Write(SHA256.HashData(piece.Span));
            file.VerifiedBytes = offset + piece.Length;
        }
        if (!isReadable && !isLost)
        {
            store.SetUnreadable(file);
            return null;
        }
        store.SetReadable(file);
        if (isReadable && Checksum.FromHash(whole.GetHashAndReset()) == file.Sum)
        {
            var (made, fresh) = (
                table ?? PieceTable.Create(file.SizeBytes, hashes.WrittenSpan),
                PieceChecks.Create(file.Sum, checks.WrittenSpan)
            );
            var hasChecks = store.Hashes.ReadChecks(file)?.Raw.SequenceEqual(fresh.Raw) == true;
            store.Hashes.Save(file, table is null ? made : null, hasChecks ? null : fresh);
            return made;
        }
        store.DropDamaged(file);
        return null;
    }

    private async Task<PieceTable?> ShareAsync(CachedFile file)
    {
        try
        {
            return await ReadAsync(file, rate: null);
        }
        finally
        {
            lock (_gate)
                _running.Remove(file);
        }
    }
}
