using System.Collections.Concurrent;
using Crux.Linux;

namespace Crux.Begat.Storage;

/// <summary>The digests of files that earlier builds have read, each with the stamp that its file had.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class KnownDigests
{
    /// <summary>A file that changed within this time is hashed again by the next build: a second write could have the same stamp.</summary>
    private const long SettledNs = 2_000_000_000;

    private readonly RecordFile _file;
    private readonly string _root;
    private readonly long _openedNs;
    private readonly ConcurrentDictionary<string, Entry> _new = new();
    private readonly Dictionary<string, Entry> _stored = [];
    private volatile bool _trustsFirstLook = true;
    private volatile bool _hasUnsettled;

    /// <summary>Reads the file, and looks at every file that it names.</summary>
    /// <param name="openedNs">When the build began, on the file system's clock.</param>
    public KnownDigests(RecordFile file, string root, long openedNs)
    {
        _file = file;
        _root = root;
        _openedNs = openedNs;
        var records = file.Read();
        _stored.EnsureCapacity(records.Count);
        foreach (var words in records)
        {
            if (
                words is [var name, var text, var digest]
                && FileStamp.Parse(text) is { } stamp
                && FileStamp.Of(root, name) == stamp
            )
                _stored[name] = new Entry(stamp, digest);
        }
    }

    /// <summary>Call it before the build writes or waits. From then on each question looks at its file again.</summary>
    public void ExpectChanges() => _trustsFirstLook = false;

    /// <summary>Whether the file is known to exist, without a look.</summary>
    public bool HasSeen(string name) => _trustsFirstLook && _stored.ContainsKey(name);

    /// <summary>Null if there is no such file.</summary>
    public string? DigestOf(string name)
    {
        if (_stored.TryGetValue(name, out var known) && _trustsFirstLook)
            return known.Digest;
        if (FileStamp.Of(_root, name) is not { } stamp)
            return null;
        if (known?.Stamp == stamp || (_new.TryGetValue(name, out known) && known.Stamp == stamp))
            return known.Digest;
        var digest = Digests.OfFile(Path.Combine(_root, name));
        if (stamp.ChangedNs < _openedNs - SettledNs)
            _new[name] = new Entry(stamp, digest);
        else
            _hasUnsettled = true;
        return digest;
    }

    /// <summary>The stamps of at least all files that the build has read; null if one was too new to trust, or has changed meanwhile.</summary>
    public Dictionary<string, FileStamp>? ListStamps() =>
        _hasUnsettled || !_trustsFirstLook
            ? null
            : _stored.Concat(_new).ToDictionary(entry => entry.Key, entry => entry.Value.Stamp);

    /// <summary>Writes the file, if anything was learnt.</summary>
    public void Save()
    {
        if (_new.IsEmpty)
            return;
        var all = _stored.Where(entry => !_new.ContainsKey(entry.Key)).Concat(_new);
        _file.Replace(all.Select(string[] (entry) => [entry.Key, entry.Value.Stamp.ToString(), entry.Value.Digest]));
    }

    private sealed record Entry(FileStamp Stamp, string Digest);
}
