using Crux.Launcher.Protocol;
using Crux.Plumbing;
using Google.Protobuf;

namespace Crux.Launcher.Launching;

/// <summary>Remembers which service last had each port, in a file of the launcher. It has at most one entry for each port number.</summary>
/// <remarks>Thread-safe. Only <see cref="Save"/> waits for the disk.</remarks>
public sealed class PortLedger(string path)
{
    private const uint Version = 1;

    private readonly Lock _gate = new(),
        _saving = new();
    private readonly Dictionary<int, (string Owner, long Turn)> _ports = [];
    private long _turn;
    private long _changes;
    private long _savedChanges;

    /// <summary>The ports that ever had an owner, the longest unused first.</summary>
    public List<(int Number, string Owner)> OldestFirst
    {
        get
        {
            lock (_gate)
                return [.. _ports.OrderBy(it => it.Value.Turn).Select(it => (it.Key, it.Value.Owner))];
        }
    }

    /// <exception cref="IOException">The file is damaged.</exception>
    public void Load()
    {
        if (!DurableFile.IsThere(path))
            return;
        var stored = StoredPorts.Parser.ParseFrom(File.ReadAllBytes(path));
        if (stored.Version != Version)
            throw new IOException($"It has format {stored.Version}.");
        foreach (var port in stored.Ports)
            Note(port.Number, port.Owner);
        _savedChanges = _changes;
    }

    /// <summary>Null if the port never had one.</summary>
    public string? OwnerOf(int port)
    {
        lock (_gate)
            return _ports.GetValueOrDefault(port).Owner;
    }

    /// <summary>Notes that <paramref name="owner"/> uses the port now.</summary>
    public void Note(int port, string owner)
    {
        lock (_gate)
        {
            // A new order alone is not worth a write, which a full disk would refuse.
            _changes += OwnerOf(port) == owner ? 0 : 1;
            _ports[port] = (owner, ++_turn);
        }
    }

    /// <summary>Returns when all owners are on disk.</summary>
    /// <exception cref="IOException">The disk refuses.</exception>
    public void Save()
    {
        lock (_saving)
        {
            var changes = Volatile.Read(ref _changes);
            if (changes == _savedChanges)
                return;
            var ports = OldestFirst.Select(it => new StoredPort { Number = it.Number, Owner = it.Owner });
            DurableFile.Replace(path, new StoredPorts { Version = Version, Ports = { ports } }.ToByteArray());
            _savedChanges = changes;
        }
    }
}
