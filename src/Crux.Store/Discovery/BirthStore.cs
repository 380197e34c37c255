using Crux.Node.Security;
using Crux.Store.Storage;
using Crux.Store.Wire;

namespace Crux.Store.Discovery;

/// <summary>What every node keeps about the store: its Paxos state, the birth record and the newest committed roster.</summary>
/// <remarks>Thread-safe. The file is a magic with the version, then one record.</remarks>
internal sealed class BirthStore
{
    private readonly Lock _gate = new();
    private readonly Lock _diskGate = new();
    private readonly string _path;
    private volatile BirthState _state = new();
    private BirthState _saved;

    public BirthStore(string path)
    {
        _path = path;
        try
        {
            if (DurableFile.IsThere(path) && File.ReadAllBytes(path) is var bytes)
            {
                if (bytes.AsSpan().StartsWith(Magic) && RecordCodec.TryRead(bytes.AsSpan(Magic.Length), 0, out var payload))
                    _state = BirthState.Parser.ParseFrom(payload);
                else
                    IsDamaged = true;
            }
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            IsDamaged = true;
        }
        _saved = _state;
    }

    public string Path => _path;

    /// <summary>Null until this node knows that the store exists.</summary>
    public Birth? Birth => _state.Chosen;

    public Roster? Roster => _state.Roster;

    /// <summary>Whether the file was there at the start and could not be read.</summary>
    public bool IsDamaged { get; }

    /// <summary>Whether another node has shown the birth record of a different store.</summary>
    public bool HasSeenConflict { get; private set; }

    /// <summary>Why the last write failed; null if it succeeded.</summary>
    public string? WriteProblem { get; private set; }

    private static ReadOnlySpan<byte> Magic => "CRUXBIRTH1\n"u8;

    /// <summary>Takes in what another node knows, and returns whether it was news. <see cref="Save"/> writes it.</summary>
    public bool Learn(Location? location)
    {
        if (location?.Birth is not { Roster.Keepers.Count: > 0 } birth)
            return false;
        lock (_gate)
        {
            var isNew = Birth is null;
            if (isNew)
                _state = new BirthState { Chosen = birth, Roster = birth.Roster };
            if (Birth!.Store == birth.Store)
                return Learn(location.Roster) || isNew;
            HasSeenConflict = true;
            return false;
        }
    }

    public bool Learn(Roster? committed)
    {
        lock (_gate)
        {
            if (committed is null || Roster is null || committed.Index <= Roster.Index)
                return false;
            _state = new BirthState { Chosen = Birth, Roster = committed };
            return true;
        }
    }

    /// <summary>Answers a proposal as an acceptor.</summary>
    public Agreement Agree(Proposal proposal, bool mayHaveData)
    {
        BirthState? next;
        lock (_gate)
        {
            var veto = Birth is null && (IsDamaged || mayHaveData);
            next = veto ? null : BirthRules.Accept(_state, proposal);
            if (next is null)
                return new Agreement { State = _state, Veto = veto };
            _state = next;
        }
        return new Agreement { Granted = Save(), State = next };
    }

    /// <summary>Writes what has changed, and returns whether the disk is up to date.</summary>
    public bool Save()
    {
        lock (_diskGate)
        {
            var state = _state;
            if (ReferenceEquals(state, _saved))
                return true;
            try
            {
                DurableFolder.Prepare(_path);
                DurableFile.Replace(_path, [.. Magic, .. RecordCodec.Frame(state, 0)]);
                (_saved, WriteProblem) = (state, null);
                return true;
            }
            catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
            {
                WriteProblem = problem.Message;
                return false;
            }
        }
    }
}
