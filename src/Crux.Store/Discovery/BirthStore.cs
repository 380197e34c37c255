using Crux.Plumbing;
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

    /// <param name="successor">A restored store that takes the place of what the file holds.</param>
    public BirthStore(string path, Birth? successor = null)
    {
        _path = path;
        try
        {
            if (DurableFile.IsThere(path) && File.ReadAllBytes(path) is var bytes)
            {
                if (
                    bytes.AsSpan().StartsWith(Magic)
                    && RecordCodec.TryRead(bytes.AsSpan(Magic.Length), 0, out var payload)
                )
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
        if (successor is not null)
            _state = new BirthState { Chosen = successor, Roster = successor.Roster };
    }

    public string Path => _path;

    /// <summary>Null until this node knows that the store exists.</summary>
    public Birth? Birth => _state.Chosen;

    public Roster? Roster => _state.Roster;

    /// <summary>Whether the last store that this node used is in etcd.</summary>
    public bool IsInEtcd => _state.HasEtcdGeneration;

    /// <summary>The generation of the last store that this node used.</summary>
    public long Generation => _state.Chosen?.Generation ?? _state.EtcdGeneration;

    /// <summary>The restored store that has replaced this one. From then on this object writes nothing.</summary>
    public Birth? Successor { get; private set; }

    /// <summary>Whether the file was there at the start and could not be read.</summary>
    public bool IsDamaged { get; }

    /// <summary>Whether another node has shown the birth record of a different store.</summary>
    public bool HasSeenConflict { get; private set; }

    /// <summary>Why the last write failed; null if it succeeded.</summary>
    public string? WriteProblem { get; private set; }

    private static ReadOnlySpan<byte> Magic => "CRUXBIRTH1\n"u8;

    /// <summary>Whether a store replaces the one that this node knows. Of two restores in the same second, the higher id wins.</summary>
    public bool IsOlderThan(Birth birth) =>
        birth.Generation > Generation
        || (
            Birth is { Generation: > 0 } own
            && birth.Generation == own.Generation
            && birth.Store.Span.SequenceCompareTo(own.Store.Span) > 0
        );

    public void GiveWay(Birth successor)
    {
        lock (_diskGate)
            Successor ??= successor;
    }

    /// <summary>Notes that the store is in etcd, unless this node has used a newer one. <see cref="Save"/> writes it.</summary>
    public bool TryUseEtcd(long generation)
    {
        lock (_gate)
        {
            if (generation < Generation || (generation == Generation && Birth is not null))
                return false;
            if (!IsInEtcd || generation > Generation)
                _state = new BirthState { EtcdGeneration = generation };
            return true;
        }
    }

    /// <summary>Takes in what another node knows, and returns whether it was news. <see cref="Save"/> writes it.</summary>
    public bool Learn(Location? location)
    {
        if (location?.Birth is not { Roster.Keepers.Count: > 0 } birth)
            return false;
        lock (_gate)
        {
            if (IsInEtcd || birth.Generation != Generation)
                return false;
            var isNew = Birth is null;
            if (isNew)
                _state = new BirthState { Chosen = birth, Roster = birth.Roster };
            if (Birth!.Store == birth.Store)
                return Learn(location.Roster) || isNew;
            HasSeenConflict |= Generation == 0;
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
            var veto = Birth is null && (IsDamaged || IsInEtcd || mayHaveData);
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
            if (Successor is not null)
                return false;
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
