using Crux.Contracts.Files;
using Crux.Linux;
using Crux.Plumbing;
using Microsoft.Win32.SafeHandles;

namespace Crux.Pastiche.Cache;

/// <summary>The copies on this node's disk, with their marks and their last use.</summary>
/// <remarks>Thread-safe. The directory is read on first use and made on the first write.</remarks>
internal sealed class FileStore(
    CacheLayout layout,
    string nodeName,
    FileRetention retention,
    TimeProvider time,
    PasticheReporter reporter
)
{
    private static readonly FileMarks[] AllMarks = [FileMarks.Pinned, FileMarks.Standalone];

    private readonly Lock _gate = new();
    private readonly Dictionary<Checksum, CachedFile> _files = [];
    private readonly Dictionary<Checksum, int> _leases = [];

    // Apart from the copies, so that a pin outlasts a damaged copy.
    private readonly Dictionary<Checksum, FileMarks> _marks = [];

    // On disk, but not counted as copies.
    private readonly Dictionary<Checksum, CachedFile> _unreadable = [];
    private readonly SharedFlush _directoryFlush = new(() => Posix.FlushDirectory(layout.Files));

    // What the leader has not been told; null while nothing is being reported.
    private HashSet<Checksum>? _unreported;
    private long _sizeBytes;
    private bool _isLoaded;

    public CacheLayout Layout => layout;

    public string NodeName => nodeName;

    public PieceHashStore Hashes { get; } = new(layout);

    /// <summary>Raised when a file is added, marked or deleted.</summary>
    public ChangeSignal Changed { get; } = new();

    public CachedFile? Find(Checksum sum) => Locked(() => _files.GetValueOrDefault(sum));

    public List<CachedFile> All() => Locked(_files.Values.ToList);

    public (int Count, long SizeBytes) Usage() => Locked(() => (_files.Count, _sizeBytes));

    public FileMarks MarksOf(Checksum sum) => Locked(() => _marks.GetValueOrDefault(sum));

    public List<Checksum> ListMissingPins() =>
        Locked(() =>
            _marks
                .Where(it => it.Value.HasFlag(FileMarks.Pinned) && !_files.ContainsKey(it.Key))
                .Select(it => it.Key)
                .ToList()
        );

    /// <summary>Those of the files that are here.</summary>
    public List<HeldFile> List(IEnumerable<Checksum> files) =>
        Locked(() =>
            files
                .Where(_files.ContainsKey)
                .Select(sum => new HeldFile
                {
                    Checksum = sum.ToString(),
                    SizeBytes = _files[sum].SizeBytes,
                    Marks = (uint)_marks.GetValueOrDefault(sum),
                })
                .ToList()
        );

    /// <summary>Collects changes for <see cref="TakeChanges"/> until the lease is disposed. At first every file counts as changed.</summary>
    public Lease TrackChanges() =>
        Locked(() =>
        {
            _unreported = [.. _files.Keys];
            return new Lease(() => Locked(() => _unreported = null));
        });

    /// <summary>The files that were added, marked or deleted since the last call.</summary>
    public HashSet<Checksum> TakeChanges() => Locked(() => Interlocked.Exchange(ref _unreported, []) ?? []);

    /// <summary>Records a use, and protects the file or its partial download from deletion until the lease is disposed.</summary>
    public Lease Use(Checksum sum) =>
        Locked(() =>
        {
            _leases[sum] = _leases.GetValueOrDefault(sum) + 1;
            Touch(sum);
            return new Lease(() => Locked(() => --_leases[sum] == 0 && _leases.Remove(sum)));
        });

    /// <summary>Why this node must keep its copy, as a sentence; null if it need not.</summary>
    public string? FindReasonToKeep(Checksum sum) =>
        retention.IsNeededHere(sum) ? "A program on this node needs it." : Locked(() => FindOwnReason(sum));

    /// <summary>Adds or removes marks durably.</summary>
    /// <exception cref="DiskException">The disk refuses.</exception>
    public async Task MarkAsync(Checksum sum, FileMarks marks, bool isSet = true)
    {
        foreach (var mark in AllMarks.Where(mark => marks.HasFlag(mark) && MarksOf(sum).HasFlag(mark) != isSet))
        {
            await Disk.RunAsync(() =>
                Write(() =>
                {
                    var folder = Disk.MakeDirectory(layout.FolderOf(mark));
                    using (Enter())
                    {
                        if (isSet)
                            File.WriteAllBytes(Path.Join(folder, sum.Hex), []);
                        else
                            File.Delete(Path.Join(folder, sum.Hex));
                        _marks[sum] = isSet
                            ? _marks.GetValueOrDefault(sum) | mark
                            : _marks.GetValueOrDefault(sum) & ~mark;
                        _unreported?.Add(sum);
                    }
                    Posix.FlushDirectory(folder);
                })
            );
            Changed.Raise();
        }
    }

    /// <summary>Flushes a complete and verified file, and renames it into the cache.</summary>
    /// <exception cref="DiskException">The disk refuses.</exception>
    public Task AddAsync(Checksum sum, PieceTable? table, PieceChecks checks, SafeFileHandle content, string path) =>
        Disk.RunAsync(() =>
            Write(() =>
            {
                var file = new CachedFile(sum, RandomAccess.GetLength(content), time.GetUtcNow());
                FlushOrDelete(content, path);
                Hashes.Save(file, table, checks);
                Disk.MakeDirectory(layout.Files);
                using (Disk.TryHold(layout.FileOf(sum)))
                using (Enter())
                {
                    File.Move(path, layout.FileOf(sum), overwrite: true);
                    _unreadable.Remove(sum);
                    // A reader that finds the old copy damaged must not delete the new one.
                    if (Uncount(_files.GetValueOrDefault(sum)))
                        Count(file);
                }
                _directoryFlush.Run();
                Locked(() => Count(file));
                reporter.Stored(sum, file.SizeBytes);
                Changed.Raise();
            })
        );

    /// <summary>Deletes a copy if <paramref name="mayDelete"/> agrees and nothing uses it meanwhile. Other nodes don't count the copy while that runs.</summary>
    public async Task<bool> TryDeleteAsync(CachedFile file, string reason, Func<Task<bool>> mayDelete)
    {
        if (!Locked(() => !file.IsLeaving && (file.IsLeaving = true)))
            return false;
        try
        {
            var lastUse = file.LastUse;
            if (
                !await mayDelete()
                || retention.IsNeededHere(file.Sum)
                || !Delete(file, () => file.LastUse == lastUse && FindOwnReason(file.Sum) is null)
            )
                return false;
        }
        finally
        {
            file.IsLeaving = false;
        }
        await MarkAsync(file.Sum, FileMarks.Standalone, isSet: false);
        Locked(() => _marks.GetValueOrDefault(file.Sum) == FileMarks.None && _marks.Remove(file.Sum));
        reporter.Deleted(file.Sum, file.SizeBytes, reason);
        return true;
    }

    public CachedFile? FindUnreadable(Checksum sum) => Locked(() => _unreadable.GetValueOrDefault(sum));

    public List<CachedFile> ListUnreadable() => Locked(_unreadable.Values.ToList);

    /// <summary>Stops counting a copy, so that the flock makes another. Its file stays, since it may be intact and the last one.</summary>
    public void SetUnreadable(CachedFile file)
    {
        if (!Locked(() => Uncount(file) && _unreadable.TryAdd(file.Sum, file)))
            return;
        Changed.Raise();
        reporter.CopyUnreadable(layout.FileOf(file.Sum));
    }

    public void SetReadable(CachedFile file)
    {
        if (
            Locked(() => _unreadable.GetValueOrDefault(file.Sum) == file && _unreadable.Remove(file.Sum) && Count(file))
        )
            Changed.Raise();
    }

    public void DropDamaged(CachedFile file)
    {
        if (Delete(file, () => true))
            reporter.Damaged(file.Sum);
    }

    /// <summary>The partial downloads that no transfer is working on.</summary>
    public List<FileInfo> ListIdlePartials() =>
        Locked(() =>
            CacheLayout.List(layout.Partials).Where(it => !_leases.ContainsKey(it.Sum)).Select(it => it.File).ToList()
        );

    public void DeleteIdlePartials(TimeSpan minAge)
    {
        using (Enter())
            ListIdlePartials()
                .FindAll(file => time.GetUtcNow() - file.LastWriteTimeUtc >= minAge)
                .ForEach(file => Disk.TryDelete(file.FullName));
    }

    /// <summary>Deletes those of the partial downloads that are still idle.</summary>
    public void DeleteIdlePartials(IReadOnlyList<FileInfo> files)
    {
        using (Enter())
        {
            foreach (var file in ListIdlePartials().IntersectBy(files.Select(file => file.Name), file => file.Name))
                Disk.TryDelete(file.FullName);
        }
    }

    /// <summary>Runs a write, and turns its failure into a <see cref="DiskException"/> that names this node.</summary>
    public T Write<T>(Func<T> write)
    {
        try
        {
            return write();
        }
        catch (Exception problem) when (PasticheFault.IsOfDisk(problem) && problem is not DiskException)
        {
            throw new DiskException(
                $"The disk of node {nodeName} is full or can't be written: {problem.Message.TrimEnd('.')}. Free some space in {layout.Root}, or repair the disk."
            );
        }
    }

    /// <inheritdoc cref="Write{T}"/>
    public void Write(Action write) =>
        Write(() =>
        {
            write();
            return true;
        });

    // After a failed flush, what reads back correctly may not be on the disk.
    private static void FlushOrDelete(SafeFileHandle content, string path)
    {
        try
        {
            Posix.Flush(content, path);
        }
        catch (IOException)
        {
            Disk.TryDelete(path);
            throw;
        }
    }

    private string? FindOwnReason(Checksum sum) =>
        _marks.GetValueOrDefault(sum).HasFlag(FileMarks.Pinned) ? "It is pinned; see 'crux files unpin'."
        : _leases.ContainsKey(sum) ? "It is being transferred; try again."
        : null;

    /// <summary>Adds a copy unless there is one. Call it with the lock held.</summary>
    private bool Count(CachedFile file)
    {
        if (!_files.TryAdd(file.Sum, file))
            return false;
        _sizeBytes += file.SizeBytes;
        _unreported?.Add(file.Sum);
        return true;
    }

    /// <summary>Removes a copy unless another has replaced it. Call it with the lock held.</summary>
    private bool Uncount(CachedFile? file)
    {
        if (file is null || _files.GetValueOrDefault(file.Sum) != file)
            return false;
        _files.Remove(file.Sum);
        _sizeBytes -= file.SizeBytes;
        _unreported?.Add(file.Sum);
        return true;
    }

    private bool Delete(CachedFile file, Func<bool> holds)
    {
        // The kernel frees the blocks when this handle closes, which is outside the lock.
        using (Disk.TryOpen(layout.FileOf(file.Sum)))
        using (Enter())
        {
            if (!holds() || !Uncount(file))
                return false;
            Disk.TryDelete(layout.FileOf(file.Sum));
            Hashes.Delete(file.Sum);
        }
        Changed.Raise();
        return true;
    }

    private void Touch(Checksum sum)
    {
        if (!_files.TryGetValue(sum, out var file))
            return;
        file.LastUse = time.GetUtcNow();
        try
        {
            File.SetLastWriteTimeUtc(layout.FileOf(sum), file.LastUse.UtcDateTime);
        }
        catch (Exception problem) when (PasticheFault.IsOfDisk(problem))
        {
            // A read-only disk still serves its files.
        }
    }

    private T Locked<T>(Func<T> work)
    {
        using (Enter())
            return work();
    }

    private Lock.Scope Enter()
    {
        var scope = _gate.EnterScope();
        if (!_isLoaded)
            Load();
        return scope;
    }

    private void Load()
    {
        _isLoaded = true;
        try
        {
            foreach (var mark in AllMarks)
            {
                foreach (var (sum, _) in CacheLayout.List(layout.FolderOf(mark)))
                    _marks[sum] = _marks.GetValueOrDefault(sum) | mark;
            }
            // A copy that was cut to nothing has no piece whose hash could fail.
            foreach (
                var (sum, file) in CacheLayout
                    .List(layout.Files)
                    .Where(it => it.File.Length > 0 || it.Sum == Checksum.Empty)
            )
                Count(new CachedFile(sum, file.Length, file.LastWriteTimeUtc));
            // Uploads that a crash interrupted.
            foreach (var path in Directory.Exists(layout.Files) ? Directory.GetFiles(layout.Files, "*.tmp") : [])
                File.Delete(path);
        }
        catch (Exception problem) when (PasticheFault.IsOfDisk(problem))
        {
            reporter.Unreadable(layout.Files, problem.Message);
        }
    }
}
