using System.Buffers;
using System.Collections;
using System.Security.Cryptography;
using Crux.Contracts.Files;
using Crux.Pastiche.Cache;
using Crux.Plumbing;
using Microsoft.Win32.SafeHandles;

namespace Crux.Pastiche.Swarm;

/// <summary>A download on disk. It needs no journal: after a crash, the pieces that match the table are those that had arrived.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class PartialFile(Checksum sum, PieceTable table, FileStore store) : IDisposable
{
    private readonly Lock _gate = new();
    private readonly string _path = store.Layout.PartialOf(sum);
    private readonly ulong _session = (ulong)Random.Shared.NextInt64();
    private readonly List<int> _arrivals = [];
    private readonly BitArray _written = new(table.Count);
    private readonly ChangeSignal _changed = new();
    private readonly ArrayBufferWriter<byte> _checks = new();
    private SafeFileHandle? _content;
    private Lease? _room;

    public PieceTable Table => table;

    public long DoneBytes { get; private set; }

    /// <summary>Reserves room, and finds the pieces of an earlier attempt.</summary>
    /// <exception cref="DiskException">There is no room.</exception>
    public async Task OpenAsync(CacheSpace space, bool isRepair, CancellationToken cancellationToken)
    {
        _content = store.Write(() =>
            new FileInfo(_path) is { Exists: true } earlier && earlier.Length == table.SizeBytes
                ? Disk.TryOpen(_path, FileAccess.ReadWrite)
                : null
        );
        var isResumed = _content is not null;
        var need = new CacheSpace.Need(table.SizeBytes, isRepair, IsAllocated: isResumed);
        _room = await space.ReserveAsync(
            need,
            () => RandomAccess.SetLength(_content ??= Disk.Create(_path, table.SizeBytes), table.SizeBytes),
            cancellationToken
        );
        if (isResumed)
            await Disk.RunAsync(() => FindPieces(cancellationToken));
    }

    public bool Has(int piece)
    {
        lock (_gate)
            return _written[piece];
    }

    /// <summary>The pieces that arrived after the first <paramref name="since"/>.</summary>
    public PieceState Describe(int since)
    {
        lock (_gate)
            return new PieceState
            {
                TableId = table.Id,
                Session = _session,
                Pieces = { _arrivals.Skip(since) },
            };
    }

    /// <summary>Writes a verified piece, once.</summary>
    public void Write(int piece, ReadOnlyMemory<byte> bytes)
    {
        store.Write(() => Disk.Write(_content!, bytes.Span, PieceTable.OffsetOf(piece)));
        Announce(piece);
    }

    /// <summary>Hashes the file from its start while the pieces arrive. Returns, once all are there, whether it has its checksum.</summary>
    public async Task<bool> VerifyAsync(CancellationToken cancellationToken)
    {
        using var whole = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        using var buffer = MemoryPool<byte>.Shared.Rent(PasticheLimits.PieceBytes);
        for (var piece = 0; piece < table.Count; piece++)
        {
            await Task.Yield();
            cancellationToken.ThrowIfCancellationRequested();
            while (_changed.Next is var changed && !Has(piece))
                await changed.WaitAsync(cancellationToken);
            var bytes = buffer.Memory.Span[..table.LengthOf(piece)];
            if (!Disk.TryRead(_content!, bytes, PieceTable.OffsetOf(piece)))
            {
                Disk.TryDelete(_path);
                throw new DiskException($"Node {store.NodeName} can't read back {_path}. Check its disk.");
            }
            whole.AppendData(bytes);
            PieceChecks.Append(_checks, bytes);
        }
        return Checksum.FromHash(whole.GetHashAndReset()) == sum;
    }

    public Task CommitAsync() =>
        store.AddAsync(sum, table, PieceChecks.Create(sum, _checks.WrittenSpan), _content!, _path);

    public void Dispose()
    {
        _content?.Dispose();
        _room?.Dispose();
    }

    private void FindPieces(CancellationToken cancellationToken)
    {
        using var buffer = MemoryPool<byte>.Shared.Rent(PasticheLimits.PieceBytes);
        for (var piece = 0; piece < table.Count; piece++)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var bytes = buffer.Memory.Span[..table.LengthOf(piece)];
            if (Disk.TryRead(_content!, bytes, PieceTable.OffsetOf(piece)) && table.Matches(piece, bytes))
                Announce(piece);
        }
    }

    private void Announce(int piece)
    {
        lock (_gate)
        {
            _written[piece] = true;
            _arrivals.Add(piece);
            DoneBytes += table.LengthOf(piece);
        }
        _changed.Raise();
    }
}
