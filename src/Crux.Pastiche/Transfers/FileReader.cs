using System.Buffers;
using System.Runtime.CompilerServices;
using Crux.Contracts.Files;
using Crux.Pastiche.Cache;
using Microsoft.Win32.SafeHandles;

namespace Crux.Pastiche.Transfers;

/// <summary>Reads ranges of files for callers outside the flock. Each piece is verified before it is handed out.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class FileReader(FileStore store, Verifier verifier, Fetcher fetcher, RemoteReader remote)
{
    /// <summary>Copies tried in one read. A damaged copy is fetched again, and the read continues where it was.</summary>
    private const int MaxCopies = 3;

    private delegate bool PieceTest(int piece, ReadOnlySpan<byte> bytes);

    /// <summary>This node's copy, fetched if there is none. An existing copy is not verified.</summary>
    /// <exception cref="IOException">No reachable node has the file, or there is no room.</exception>
    public async Task<CachedFile> FindAsync(Checksum sum, CancellationToken cancellationToken)
    {
        if (
            store.Find(sum) is { } file
            && (store.Hashes.ReadChecks(file) is not null || store.Hashes.ReadTable(file) is not null)
        )
            return file;
        await fetcher.FetchAsync(sum, cancellationToken);
        return store.Find(sum) ?? throw Damaged(sum);
    }

    /// <summary>Whether this node has a copy now. It is false if there is no room for one.</summary>
    /// <exception cref="IOException">No reachable node has the file.</exception>
    public async Task<bool> TryFetchAsync(Checksum sum, CancellationToken cancellationToken) =>
        await FindObstacleAsync(sum, cancellationToken) is null;

    /// <summary>Like <see cref="ReadAsync"/>, but without room for a copy it passes on what a holder sends.</summary>
    public async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAnywhereAsync(
        Checksum sum,
        long offset,
        long length,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        using var use = store.Use(sum);
        var end = offset + length;
        var obstacle = length == 0 ? null : await FindObstacleAsync(sum, cancellationToken);
        var blocks = obstacle is null
            ? ReadAsync(sum, offset, length, cancellationToken)
            : remote.ReadAsync(sum, offset, end, cancellationToken);
        await foreach (var block in blocks)
        {
            offset += block.Length;
            yield return block;
        }
        if (offset < end)
            throw new DiskException($"No other node served the file. {obstacle?.Message}");
    }

    /// <summary>The range, in blocks of at most one piece. Each block is valid until the next is asked for.</summary>
    public async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(
        Checksum sum,
        long offset,
        long length,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        using var use = store.Use(sum);
        for (var (copies, end) = (0, offset + length); offset < end; copies++)
        {
            var file = copies < MaxCopies ? await FindAsync(sum, cancellationToken) : throw Damaged(sum);
            // Checks that have failed once may be damaged themselves.
            var checks = copies == 0 ? store.Hashes.ReadChecks(file) : null;
            var table = checks is null ? store.Hashes.ReadTable(file) ?? await verifier.VerifyAsync(file) : null;
            PieceTest? isIntact =
                checks is not null ? checks.Matches
                : table is not null ? table.Matches
                : null;
            using var content = Disk.TryOpen(store.Layout.FileOf(sum));
            if (isIntact is not null && file.SizeBytes >= end && content is not null)
            {
                await foreach (var block in ReadIntactAsync(content, file.SizeBytes, isIntact, offset, end))
                {
                    offset += block.Length;
                    yield return block;
                }
            }
            if (offset < end)
                await verifier.VerifyAsync(sum, cancellationToken);
        }
    }

    /// <summary>Ends early at a damaged piece. It verifies the next piece while the caller sends this one.</summary>
    private static async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadIntactAsync(
        SafeFileHandle content,
        long sizeBytes,
        PieceTest isIntact,
        long offset,
        long end
    )
    {
        using IMemoryOwner<byte> even = MemoryPool<byte>.Shared.Rent(PasticheLimits.PieceBytes),
            odd = MemoryPool<byte>.Shared.Rent(PasticheLimits.PieceBytes);
        int LengthOf(int piece) => (int)Math.Min(PasticheLimits.PieceBytes, sizeBytes - PieceTable.OffsetOf(piece));
        Memory<byte> BufferOf(int piece) => (piece % 2 == 0 ? even : odd).Memory[..LengthOf(piece)];
        async Task<bool> LoadAsync(int piece)
        {
            await Task.Yield();
            var start = PieceTable.OffsetOf(piece);
            return start < end
                && Disk.TryRead(content, BufferOf(piece).Span, start)
                && isIntact(piece, BufferOf(piece).Span);
        }
        var first = (int)(offset / PasticheLimits.PieceBytes);
        var loading = LoadAsync(first);
        try
        {
            for (var piece = first; await loading; piece++)
            {
                loading = LoadAsync(piece + 1);
                var start = PieceTable.OffsetOf(piece);
                yield return BufferOf(piece)[
                    (int)Math.Max(0, offset - start)..(int)Math.Min(LengthOf(piece), end - start)
                ];
            }
        }
        finally
        {
            await loading;
        }
    }

    private async Task<DiskException?> FindObstacleAsync(Checksum sum, CancellationToken cancellationToken)
    {
        try
        {
            await FindAsync(sum, cancellationToken);
            return null;
        }
        catch (DiskException problem)
        {
            return problem;
        }
    }

    private DiskException Damaged(Checksum sum) =>
        new($"Node {store.NodeName} can't keep an intact copy of {sum}. Check its disk.");
}
