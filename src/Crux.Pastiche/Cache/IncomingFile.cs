using System.Buffers;
using System.Security.Cryptography;
using Crux.Contracts.Files;
using Microsoft.Win32.SafeHandles;

namespace Crux.Pastiche.Cache;

/// <summary>A file that arrives as one stream. Unless it is committed, it leaves nothing behind.</summary>
internal sealed class IncomingFile(FileStore store, CacheSpace space) : IDisposable
{
    /// <summary>Content of unknown size gets its room in steps of this size.</summary>
    private const int GrowthBytes = 4 << 20;

    private readonly string _path = store.Layout.NewTemporary();
    private readonly List<Lease> _room = [];
    private readonly ArrayBufferWriter<byte> _hashes = new(),
        _checks = new();
    private SafeFileHandle? _content;
    private long? _expectedBytes;
    private Lease? _use;
    private bool _isCommitted;

    /// <summary>Whether to hash the pieces for other nodes now. If not, the first that asks has to wait for it.</summary>
    public bool MakesTable { get; init; } = true;

    /// <summary>Whether it replaces a lost copy; see <see cref="CacheSpace.Need"/>.</summary>
    public bool IsRepair { get; init; }

    /// <summary>What has been written so far.</summary>
    public long SizeBytes { get; private set; }

    /// <summary>The checksum, once the content is received.</summary>
    public Checksum Sum { get; private set; } = Checksum.Empty;

    /// <summary>The temporary file, until the commit.</summary>
    public string TemporaryPath => _path;

    // The table of a file of one piece follows from its checksum.
    private bool HasTable => MakesTable && _expectedBytes is null or > PasticheLimits.PieceBytes;

    /// <param name="sizeBytes">Null if it is unknown.</param>
    /// <exception cref="DiskException">There is no room.</exception>
    public async Task OpenAsync(long? sizeBytes, CancellationToken cancellationToken)
    {
        _expectedBytes = sizeBytes;
        _room.Add(
            await space.ReserveAsync(
                new(sizeBytes ?? 0, IsRepair),
                () => _content = Disk.Create(_path, sizeBytes ?? 0),
                cancellationToken
            )
        );
    }

    /// <summary>Reads the whole content.</summary>
    /// <param name="consumers">They get the content too; see <see cref="BlockPump"/>.</param>
    /// <exception cref="InvalidDataException">It has another size than announced, or is over the limit.</exception>
    /// <exception cref="DiskException">The disk is full or refuses.</exception>
    public async Task ReceiveAsync(
        Func<Memory<byte>, ValueTask<int>> read,
        IEnumerable<Action<ReadOnlyMemory<byte>>> consumers,
        CancellationToken cancellationToken
    )
    {
        using var whole = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var (readBytes, roomBytes) = (0L, _expectedBytes ?? 0);
        void Hash(ReadOnlyMemory<byte> block)
        {
            whole.AppendData(block.Span);
            PieceChecks.Append(_checks, block.Span);
        }

        void HashPiece(ReadOnlyMemory<byte> block) => _hashes.Write(SHA256.HashData(block.Span));
        await BlockPump.RunAsync(
            ReadAsync,
            HasTable ? [.. consumers, Hash, HashPiece, Write] : [.. consumers, Hash, Write]
        );
        if (SizeBytes < _expectedBytes)
            throw new InvalidDataException("The content is shorter than announced.");
        Sum = Checksum.FromHash(whole.GetHashAndReset());

        async ValueTask<int> ReadAsync(Memory<byte> buffer)
        {
            var count = await read(buffer);
            if ((readBytes += count) > (_expectedBytes ?? PasticheLimits.MaxFileBytes))
                throw new InvalidDataException(
                    $"The content is longer than announced, or than the limit of {PasticheLimits.MaxFileBytes >> 30} GiB."
                );
            for (; roomBytes < readBytes; roomBytes += GrowthBytes)
                _room.Add(await space.ReserveAsync(new(GrowthBytes), () => { }, cancellationToken));
            return count;
        }
    }

    /// <summary>Adds the file to the cache durably. It can't be evicted until this object is disposed.</summary>
    public async Task CommitAsync()
    {
        _use = store.Use(Sum);
        var table = HasTable ? PieceTable.Create(SizeBytes, _hashes.WrittenSpan) : null;
        await store.AddAsync(Sum, table, PieceChecks.Create(Sum, _checks.WrittenSpan), _content!, _path);
        _isCommitted = true;
        _content!.Dispose();
        _room.ForEach(lease => lease.Dispose());
    }

    public void Dispose()
    {
        _content?.Dispose();
        if (!_isCommitted)
            Disk.TryDelete(_path);
        _room.ForEach(lease => lease.Dispose());
        _use?.Dispose();
    }

    private void Write(ReadOnlyMemory<byte> block)
    {
        store.Write(() => Disk.Write(_content!, block.Span, SizeBytes));
        SizeBytes += block.Length;
    }
}
