using Crux.Store.Wire;

namespace Crux.Store.Raft;

/// <summary>Raft's persistent state in memory: term, vote, snapshot and entries. It tracks what is not on disk yet.</summary>
internal sealed class RaftLog
{
    private readonly List<LogEntry> _entries = [];
    private readonly List<Roster> _rosters = [];
    private long _baseTerm;
    private long _savedIndex;
    private bool _voteChanged;

    /// <param name="saved">What the disk holds, as one record.</param>
    /// <param name="first">The first keepers, who count until the log names others.</param>
    public RaftLog(LogRecord saved, Roster first)
    {
        (Term, Vote) = (saved.Term, saved.Vote);
        Snapshot = saved.Snapshot is { Index: > 0 } snapshot ? snapshot : new Snapshot { Roster = first };
        (BaseIndex, _baseTerm) = (Snapshot.Index, Snapshot.Term);
        foreach (var entry in saved.Entries)
            Append(entry);
        _savedIndex = LastIndex;
    }

    public long Term { get; private set; }

    /// <summary>The replica that got this term's vote; 0 if none did.</summary>
    public ulong Vote { get; private set; }

    public Snapshot Snapshot { get; private set; }

    /// <summary>The index before the first entry in memory; at most the snapshot's.</summary>
    public long BaseIndex { get; private set; }

    public long LastIndex => BaseIndex + _entries.Count;

    public long LastTerm => TermAt(LastIndex);

    /// <summary>The newest roster. It counts as soon as it is in the log.</summary>
    public Roster Roster => _rosters.Count > 0 ? _rosters[^1] : Snapshot.Roster;

    /// <summary>Whether the next record has a new snapshot, and so replaces the file.</summary>
    public bool HasNewSnapshot { get; private set; }

    public LogEntry this[long index] => _entries[(int)(index - BaseIndex - 1)];

    /// <summary>The term of an entry; -1 if it is not in memory.</summary>
    public long TermAt(long index) =>
        index == BaseIndex ? _baseTerm
        : index < BaseIndex || index > LastIndex ? -1
        : this[index].Term;

    public Roster RosterAt(long index) => _rosters.FindLast(roster => roster.Index <= index) ?? Snapshot.Roster;

    /// <summary>Whether the term, the vote and the entries up to an index have been taken for writing.</summary>
    public bool IsSavedUpTo(long index) => !_voteChanged && index <= _savedIndex;

    public void SetVote(long term, ulong vote) => (Term, Vote, _voteChanged) = (term, vote, true);

    /// <summary>Appends an entry, and first drops those from its index on.</summary>
    public void Append(LogEntry entry)
    {
        if (entry.Index <= LastIndex)
        {
            _entries.RemoveRange((int)(entry.Index - BaseIndex - 1), (int)(LastIndex - entry.Index + 1));
            _rosters.RemoveAll(roster => roster.Index >= entry.Index);
            _savedIndex = Math.Min(_savedIndex, entry.Index - 1);
        }
        _entries.Add(entry);
        if (entry.Roster is not null)
            _rosters.Add(entry.Roster);
    }

    /// <summary>Takes a snapshot of this log's own entries.</summary>
    /// <param name="trailingBytes">About this much of the covered entries stays in memory, so that a follower that is slightly behind needs no snapshot.</param>
    public void Compact(Snapshot snapshot, int trailingBytes)
    {
        var newBase = snapshot.Index;
        for (var bytes = 0; newBase > BaseIndex && bytes < trailingBytes; newBase--)
            bytes += this[newBase].CalculateSize();
        _baseTerm = TermAt(newBase);
        _entries.RemoveRange(0, (int)(newBase - BaseIndex));
        _rosters.RemoveAll(roster => roster.Index <= snapshot.Index);
        (BaseIndex, Snapshot, HasNewSnapshot) = (newBase, snapshot, true);
    }

    /// <summary>Replaces all entries with the leader's snapshot.</summary>
    public void Install(Snapshot snapshot)
    {
        _entries.Clear();
        _rosters.Clear();
        (BaseIndex, _baseTerm, Snapshot, HasNewSnapshot) = (snapshot.Index, snapshot.Term, snapshot, true);
    }

    /// <summary>The whole log as one record, which replaces the file.</summary>
    public LogRecord TakeAll()
    {
        HasNewSnapshot = true;
        return TakeUnsaved()!;
    }

    /// <summary>What must go to disk before any message leaves; null if nothing changed.</summary>
    public LogRecord? TakeUnsaved()
    {
        if (!HasNewSnapshot && !_voteChanged && _savedIndex == LastIndex)
            return null;
        var record = new LogRecord
        {
            Term = Term,
            Vote = Vote,
            Snapshot = HasNewSnapshot ? Snapshot : null,
        };
        for (var index = (HasNewSnapshot ? Snapshot.Index : _savedIndex) + 1; index <= LastIndex; index++)
            record.Entries.Add(this[index]);
        (_savedIndex, _voteChanged, HasNewSnapshot) = (LastIndex, false, false);
        return record;
    }
}
