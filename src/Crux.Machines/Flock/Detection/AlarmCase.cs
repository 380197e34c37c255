using Crux.Machines.Flock.Membership;

namespace Crux.Machines.Flock.Detection;

/// <summary>The alarms on one member, and what they come to.</summary>
internal sealed class AlarmCase(NetAddress subject)
{
    private readonly List<Entry> _entries = [];
    private Instant _lastCut;

    public NetAddress Subject => subject;

    /// <summary>What the view held of the member when the book was last gone through.</summary>
    public MemberRecord Record { get; private set; }

    /// <summary>How many alarmed on that life then.</summary>
    public int Said { get; private set; }

    /// <summary>Whether this node was one of them.</summary>
    public bool IsMine { get; private set; }

    /// <summary>Whether others need not wait for this member's own word: this node finds it silent, or two others where it is not sure to have asked.</summary>
    public bool IsSilent { get; private set; }

    /// <summary>When the member may go, by what was said then: the one that heard it last says, or who knows that it is the last one.</summary>
    public Instant MayGoAt => IsHastened(Record) ? Sooner!.Value.At : _lastCut;

    /// <summary>Something was said or taken back since then.</summary>
    public bool IsStale { get; private set; }

    /// <summary>No alarm is forgotten for its age before this.</summary>
    public Instant ExpiresAt { get; private set; } = Instant.Never;

    /// <summary>A life on which the alarms suffice goes at that time, if it would have gone later.</summary>
    public (uint Incarnation, Instant At)? Sooner { get; set; }

    /// <summary>Renews an alarm that was checked, by the very same words; false where it was not there.</summary>
    public bool Renew(Alarm alarm, in MemberRecord record, Instant now)
    {
        var place = PlaceOf(alarm.Observer);
        if (place < 0 || !_entries[place].Alarm.IsOf(record) || !_entries[place].Alarm.Signature.Span.SequenceEqual(alarm.Signature.Span))
            return false;
        _entries[place] = _entries[place] with { At = now };
        return true;
    }

    public void Put(Alarm alarm, Instant now, Instant cutAt)
    {
        Withdraw(alarm.Observer);
        if (_entries.Count == AlarmBook.MaxPerSubject)
            _entries.RemoveAt(0);
        _entries.Add(new Entry(alarm, now, cutAt));
        IsStale = true;
    }

    /// <summary>Takes back what an observer said; false where that was nothing.</summary>
    public bool Withdraw(NetAddress observer)
    {
        var place = PlaceOf(observer);
        if (place < 0)
            return false;
        _entries.RemoveAt(place);
        return IsStale = true;
    }

    /// <summary>Forgets alarms that are old or on another life, and counts the others.</summary>
    /// <param name="record">What the view holds of the member; null where nobody lives there.</param>
    /// <param name="now">The time.</param>
    /// <param name="self">This node.</param>
    /// <param name="watchesAll">Whether it asks every member itself on whom anybody alarms.</param>
    /// <returns>Whether any are left.</returns>
    public bool Review(MemberRecord? record, Instant now, NetAddress self, bool watchesAll)
    {
        (Record, Said, IsMine, IsStale, ExpiresAt, _lastCut, Weighed) = (record ?? default, 0, false, false, Instant.Never, new Instant(0), default);
        for (var i = 0; i < _entries.Count; i++)
        {
            if (record is not { } held || !_entries[i].Counts(held, now))
                continue;
            IsMine |= _entries[i].Alarm.Observer == self;
            ExpiresAt = Instant.Min(ExpiresAt, _entries[i].At + AlarmBook.Life);
            _lastCut = Instant.Max(_lastCut, _entries[i].CutAt);
            _entries[Said++] = _entries[i];
        }
        _entries.RemoveRange(Said, _entries.Count - Said);
        IsSilent = IsMine || (Said >= 2 && !watchesAll);
        return Said > 0;
    }

    /// <summary>Whether an observer alarms on the member.</summary>
    public bool HasWordOf(NetAddress observer) => PlaceOf(observer) >= 0;

    /// <summary>How many members alarm on this life.</summary>
    public int CountOn(in MemberRecord record, Instant now)
    {
        var count = 0;
        foreach (var entry in _entries)
            count += entry.Counts(record, now) ? 1 : 0;
        return count;
    }

    /// <summary><see cref="MayGoAt"/>, by what is said now of a life.</summary>
    public Instant CutAt(in MemberRecord record, Instant now)
    {
        if (IsHastened(record))
            return Sooner!.Value.At;
        var at = new Instant(0);
        foreach (var entry in _entries)
            at = entry.Counts(record, now) ? Instant.Max(at, entry.CutAt) : at;
        return at;
    }

    /// <summary>Who watched the member and which <see cref="AlarmBook.Silences"/> there were when that was last gone through; how many of those can speak, how many have spoken though they can't be heard, and whether this node is one.</summary>
    public (NetAddress[]? Watchers, ulong Silences, int Able, int Unheard, bool IsMine) Weighed { get; set; }

    /// <summary>What proves to others that this life is over.</summary>
    public Verdict Prove(in MemberRecord record, Instant now)
    {
        var alarms = new List<Alarm>();
        foreach (var entry in _entries)
        {
            if (entry.Counts(record, now) && !entry.Alarm.Signature.IsEmpty && alarms.Count < Verdict.MaxAlarms)
                alarms.Add(entry.Alarm);
        }
        return new Verdict(record, CutAt(record, now), alarms, IsHastened(record));
    }

    private bool IsHastened(in MemberRecord record) => Sooner is { } sooner && sooner.Incarnation == record.Incarnation;

    private int PlaceOf(NetAddress observer)
    {
        for (var place = 0; place < _entries.Count; place++)
        {
            if (_entries[place].Alarm.Observer == observer)
                return place;
        }
        return -1;
    }

    private readonly record struct Entry(Alarm Alarm, Instant At, Instant CutAt)
    {
        public bool Counts(in MemberRecord subject, Instant now) => Alarm.IsOf(subject) && now - At < AlarmBook.Life;
    }
}
