using Crux.Plumbing.Archives;

namespace Crux.Begat.Storage;

/// <summary>The history and the outputs in <c>.begat</c>. A copy is verified when it is used, so damage costs only a rebuild.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class LocalCache
{
    /// <summary>Older builds of a step are forgotten, with their outputs.</summary>
    private const int BuildsKept = 4;

    private const UnixFileMode Runnable =
        UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    private readonly Lock _gate = new();
    private readonly RecordFile _history,
        _folderFile;
    private readonly HashSet<string> _folders;
    private readonly string _files;
    private readonly List<BuildRecord> _records;
    private readonly Dictionary<string, BuildRecord> _byKey = [],
        _byName = [];
    private bool _hasChanged;

    public LocalCache(string folder)
    {
        (_history, _files) = (
            new RecordFile(Path.Combine(folder, "history")),
            Directory.CreateDirectory(Path.Combine(folder, "files")).FullName
        );
        _folderFile = new RecordFile(Path.Combine(folder, "folders"));
        _folders = [.. _folderFile.Read().Select(words => words[0])];
        _records = [.. _history.Read().Select(BuildRecord.Read).OfType<BuildRecord>()];
        _byKey.EnsureCapacity(_records.Count);
        _byName.EnsureCapacity(_records.Count);
        _records.ForEach(record => _byKey[record.Key] = _byName[record.Name] = record);
    }

    public string PathOf(string digest) => Path.Combine(_files, Digests.HexOf(digest));

    public (BuildRecord? Same, BuildRecord? Last) Find(BuildRecord wanted)
    {
        lock (_gate)
            return (_byKey.GetValueOrDefault(wanted.Key), _byName.GetValueOrDefault(wanted.Name));
    }

    public void Add(BuildRecord record)
    {
        lock (_gate)
        {
            _history.Append(record.ToWords());
            _records.Add(_byKey[record.Key] = _byName[record.Name] = record);
            _hasChanged = true;
        }
    }

    /// <summary>Whether a build has put an output folder at this name.</summary>
    public bool Owns(string name)
    {
        lock (_gate)
            return _folders.Contains(name);
    }

    /// <summary>Lets later builds replace an output, if it is a folder.</summary>
    public void Claim(string name)
    {
        lock (_gate)
        {
            if (name.EndsWith('/') && _folders.Add(name))
                _folderFile.Append([name]);
        }
    }

    public bool Holds(string digest) =>
        File.Exists(PathOf(digest)) && Digests.HexOf(Digests.OfFile(PathOf(digest))) == Digests.HexOf(digest);

    /// <summary>Copies a recipe's output in, and returns its digest.</summary>
    public async Task<string> StoreAsync(string path, CancellationToken cancellationToken)
    {
        var (copy, digest) = (Path.Combine(_files, Path.GetRandomFileName()), "");
        await using (var target = File.Create(copy))
        {
            if (path.EndsWith('/'))
            {
                digest = await Digests.OfFolderAsync(path, target, cancellationToken);
            }
            else
            {
                await using var source = File.OpenRead(path);
                await source.CopyToAsync(target, cancellationToken);
                digest = Digests.OfFile(path);
            }
        }
        File.Move(copy, PathOf(digest), overwrite: true);
        return digest;
    }

    /// <summary>Writes an output that it <see cref="Holds"/> to a new path, which ends with / for a folder.</summary>
    public void CopyTo(string digest, string path)
    {
        if (path.EndsWith('/'))
        {
            using var archive = File.OpenRead(PathOf(digest));
            // The archive of an empty folder has no bytes.
            if (archive.Length == 0)
                Directory.CreateDirectory(path);
            else
                ArtifactArchive.Unpack(archive, path);
            return;
        }
        File.Copy(PathOf(digest), path);
        if (digest.EndsWith('x'))
            File.SetUnixFileMode(path, File.GetUnixFileMode(path) | Runnable);
    }

    /// <summary>Forgets old builds. Call it when no step runs.</summary>
    public void Trim()
    {
        if (!_hasChanged || _records.CountBy(record => record.Name).All(step => step.Value <= 2 * BuildsKept))
            return;
        var kept = _records.GroupBy(record => record.Name).SelectMany(step => step.TakeLast(BuildsKept)).ToList();
        _history.Replace(kept.Select(record => record.ToWords()));
        foreach (
            var unused in Directory.GetFiles(_files).Except(kept.SelectMany(record => record.Outputs).Select(PathOf))
        )
            File.Delete(unused);
    }
}
