using System.Buffers;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Crux.Node.Security;

namespace Crux.Pastiche.Cache;

/// <summary>The files on this node's disk, each named by the digits of its checksum.</summary>
/// <remarks>Thread-safe. The directory is read on first use and made on the first write.</remarks>
internal sealed class FileStore
{
    /// <summary>Free space that files may not use, so that group info and the logs can still write. On a small disk it is a twentieth of the disk.</summary>
    private const long MaxReserveBytes = 256 << 20;

    private const int ReserveShare = 20;
    private const int ReadBytes = 4 * PasticheLimits.ChunkBytes;
    private const UnixFileMode DirectoryMode = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    private readonly Lock _gate = new();
    private readonly string _directory;
    private readonly string _nodeName;
    private readonly PasticheReporter _reporter;
    private readonly Lazy<Dictionary<Checksum, long>> _sizes;

    public FileStore(string directory, string nodeName, PasticheReporter reporter)
    {
        (_directory, _nodeName, _reporter) = (directory, nodeName, reporter);
        _sizes = new(Load);
    }

    /// <summary>Raised when a file is added or dropped.</summary>
    public ChangeSignal Changed { get; } = new();

    public string PathOf(Checksum sum) => Path.Join(_directory, sum.Hex);

    /// <summary>The files that are here, of those named or of all.</summary>
    public List<HeldFile> List(IReadOnlyCollection<Checksum> only)
    {
        lock (_gate)
            return [.. (only.Count == 0 ? _sizes.Value.Keys : only.Where(_sizes.Value.ContainsKey)).Select(sum => new HeldFile { Checksum = sum.ToString(), SizeBytes = _sizes.Value[sum] })];
    }

    /// <summary>Whether an intact copy is here. It reads the whole file, and drops a damaged one.</summary>
    public async Task<bool> VerifyAsync(Checksum sum, CancellationToken cancellationToken)
    {
        try
        {
            await using var file = Open(sum);
            if (file is null)
                return false;
            await foreach (var _ in ReadAsync(sum, file, cancellationToken))
                cancellationToken.ThrowIfCancellationRequested();
            return true;
        }
        catch (InvalidDataException)
        {
            return false;
        }
    }

    /// <summary>Opens a copy for <see cref="ReadAsync"/>; null if there is none.</summary>
    public FileStream? Open(Checksum sum)
    {
        lock (_gate)
        {
            if (!_sizes.Value.ContainsKey(sum))
                return null;
        }
        try
        {
            return new FileStream(PathOf(sum), FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0, FileOptions.SequentialScan);
        }
        catch (Exception problem) when (problem is FileNotFoundException or DirectoryNotFoundException or UnauthorizedAccessException)
        {
            Forget(sum);
            return null;
        }
    }

    /// <summary>The content of an open copy. Each chunk is valid until the next is asked for.</summary>
    /// <exception cref="InvalidDataException">After the last chunk: the copy is damaged, and has been dropped.</exception>
    public async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(Checksum sum, FileStream file, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        using var lease = MemoryPool<byte>.Shared.Rent(ReadBytes);
        var buffer = lease.Memory;
        while (await ReadChunkAsync(file, buffer, cancellationToken) is > 0 and var read)
        {
            hash.AppendData(buffer.Span[..read]);
            for (var start = 0; start < read; start += PasticheLimits.ChunkBytes)
                yield return buffer[start..Math.Min(read, start + PasticheLimits.ChunkBytes)];
        }
        if (Checksum.FromHash(hash.GetHashAndReset()) == sum)
            yield break;
        DropDamaged(sum, file);
        throw new InvalidDataException("Its copy was damaged.");
    }

    /// <summary>Checks that a new file of this size fits.</summary>
    /// <exception cref="DiskException">It does not.</exception>
    public void DemandRoom(Checksum sum, long sizeBytes)
    {
        lock (_gate)
        {
            if (_sizes.Value.Count >= PasticheLimits.MaxFiles)
                throw Refuse(sum, $"Node {_nodeName} holds {PasticheLimits.MaxFiles:N0} files, which is the limit. Delete unused files from {_directory} there, and restart its fulcrum.");
        }
        long freeBytes;
        try
        {
            var disk = new DriveInfo(Directory.CreateDirectory(_directory, DirectoryMode).FullName);
            freeBytes = Math.Max(0, disk.AvailableFreeSpace - Math.Min(MaxReserveBytes, disk.TotalSize / ReserveShare));
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            throw Unwritable(sum, problem);
        }
        if (sizeBytes > freeBytes)
            throw Refuse(sum, $"The disk of node {_nodeName} is full: the file needs {Megabytes(sizeBytes)}, and {_directory} has room for {Megabytes(freeBytes)}. Free some space there.");
    }

    /// <summary>Adds a file durably. Call <see cref="DemandRoom"/> first.</summary>
    /// <param name="content">Must not throw <see cref="IOException"/>, which is taken for this disk's.</param>
    /// <exception cref="InvalidDataException">The content has another size or checksum.</exception>
    /// <exception cref="DiskException">The disk is full or refuses.</exception>
    public async Task AddAsync(Checksum sum, long sizeBytes, IAsyncEnumerable<ReadOnlyMemory<byte>> content, CancellationToken cancellationToken)
    {
        try
        {
            await VerifiedFile.WriteAsync(PathOf(sum), sum, sizeBytes, content, cancellationToken);
            // The directory and its parent may be new as well.
            var parent = Path.GetDirectoryName(_directory)!;
            Posix.FlushDirectory(parent);
            Posix.FlushDirectory(Path.GetDirectoryName(parent)!);
        }
        catch (IOException problem)
        {
            throw Unwritable(sum, problem);
        }
        lock (_gate)
            _sizes.Value[sum] = sizeBytes;
        _reporter.Stored(sum, sizeBytes);
        Changed.Raise();
    }

    // A read error ends the content early, so the checksum fails and the copy is replaced like any damaged one.
    private static async ValueTask<int> ReadChunkAsync(FileStream file, Memory<byte> buffer, CancellationToken cancellationToken)
    {
        try
        {
            return await file.ReadAsync(buffer, cancellationToken);
        }
        catch (IOException)
        {
            return 0;
        }
    }

    private static string Megabytes(long bytes) => string.Create(CultureInfo.InvariantCulture, $"{bytes / 1e6:0.0##} MB");

    private DiskException Unwritable(Checksum sum, Exception problem) =>
        Refuse(sum, $"The disk of node {_nodeName} is full or can't be written: {problem.Message.TrimEnd('.')}. Free some space in {_directory}, or repair the disk.");

    private DiskException Refuse(Checksum sum, string reason)
    {
        _reporter.NotStored(sum, reason);
        return new DiskException(reason);
    }

    private void DropDamaged(Checksum sum, FileStream damaged)
    {
        try
        {
            // A slow reader of the damaged copy must not delete the good one that has replaced it meanwhile.
            if (File.GetLastWriteTimeUtc(damaged.SafeFileHandle) != File.GetLastWriteTimeUtc(PathOf(sum)))
                return;
            File.Delete(PathOf(sum));
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            // The file stays on a read-only disk, and this node no longer offers it.
        }
        _reporter.Damaged(sum);
        Forget(sum);
    }

    private void Forget(Checksum sum)
    {
        lock (_gate)
            _sizes.Value.Remove(sum);
        Changed.Raise();
    }

    private Dictionary<Checksum, long> Load()
    {
        var sizes = new Dictionary<Checksum, long>();
        try
        {
            var files = Directory.Exists(_directory) ? new DirectoryInfo(_directory).GetFiles() : [];
            foreach (var file in files)
            {
                if (Checksum.TryParse(file.Name, out var sum, out _) && sum.Hex == file.Name)
                    sizes[sum] = file.Length;
            }
            // Transfers that a crash interrupted.
            foreach (var file in files.Where(file => file.Extension == ".tmp"))
                file.Delete();
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            _reporter.Unreadable(_directory, problem.Message);
        }
        return sizes;
    }
}
