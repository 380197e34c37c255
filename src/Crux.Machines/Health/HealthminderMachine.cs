using System.Collections.Immutable;
using Crux.Machines.Registry;

namespace Crux.Machines.Health;

/// <summary>
/// The availability history of a group: who was up, when, why not. On the leader it hears what the steward takes in, in the same order,
/// and makes records of it; on the other voters it takes these records, and so holds the same history when one of them comes to lead.
/// </summary>
/// <remarks>Times are of the wall clock, given by the caller: history is for people, and outlives the clock of any one boot.</remarks>
public sealed class HealthminderMachine(ulong edition, string group, HealthHistoryOptions options)
{
    private readonly SortedDictionary<HealthSubject, HealthSeries> _series = [];
    private readonly SortedSet<NodeId> _outOfSight = [];
    private readonly MissingPlaces _missing = new();
    private readonly GapPlan _gaps = new();
    private (ulong Edition, ulong Sequence)? _former;
    // What an earlier run of this node kept, while this run has to ask first whether others know what came after.
    private HealthBook? _earlier;
    // What is remembered to have been there, and was not heard of since.
    private readonly SortedDictionary<HealthSubject, List<string>> _awaited = [];
    private bool _isRemembered;

    // Whether it keeps more in front than the leader whose edition this is.
    private bool _hasMore;

    // Whether there may be one to drop: else each record that finds no room would have all of them looked through.
    private bool _mayMakeRoom = true;
    private int _changes;

    /// <summary>Names the book that it keeps, see <see cref="HealthBook"/>.</summary>
    public ulong Edition { get; private set; } = edition;

    /// <summary>Of the newest record.</summary>
    public ulong Sequence { get; private set; }

    /// <summary>Since when the record is kept; <see cref="long.MaxValue"/> before it has begun.</summary>
    public long SinceUnixMs { get; private set; } = long.MaxValue;

    /// <summary>How many services are on record, each counted on each of its nodes.</summary>
    public int Count => _series.Count;

    /// <summary>How many changes are kept of all of them.</summary>
    public int ChangeCount => _changes;

    /// <summary>How many records found no room.</summary>
    public long Unrecorded { get; private set; }

    /// <summary>Takes what the steward took in, and puts what it is worth recording into <paramref name="records"/>.</summary>
    public void Hear(long atUnixMs, RegistryNews news, List<HealthRecord> records)
    {
        var isFurther = news.Departure is null && IsFurther(news.Entry);
        Note(atUnixMs, news, records);
        if (isFurther)
            Replace(atUnixMs, news.Entry, records);
    }

    private void Note(long atUnixMs, RegistryNews news, List<HealthRecord> records)
    {
        var entry = news.Entry;
        if (Placeholder.Is(entry.InstanceId))
            return;
        var (kind, state, reason) = news.Departure switch
        {
            null => (HealthRecordKind.There, HealthReasons.StateOf(entry.Status), HealthReasons.Of(entry)),
            DepartureKind.Left => (HealthRecordKind.Gone, HealthState.Left, news.Reason),
            _ => (HealthRecordKind.Gone, HealthState.Down, news.Reason),
        };
        if (_awaited.TryGetValue(new HealthSubject(entry.Instance, entry.Node), out var awaited))
            awaited.Remove(entry.InstanceId);
        Record(atUnixMs, new HealthSubject(entry.Instance, entry.Node), entry.NodeName, entry.InstanceId, kind, state, reason, records);
        if (kind == HealthRecordKind.There && _outOfSight.Contains(entry.Node))
            Record(atUnixMs, new HealthSubject(entry.Instance, entry.Node), entry.NodeName, "", HealthRecordKind.OutOfSight, HealthState.Unknown, OutOfSight, records);
    }

    /// <summary>
    /// Brings the record into line with all that the steward holds: after a change of leaders some of it was missed. Of nodes that it has
    /// not heard nothing is taken back, be it here or gone: what the leader's node knew before may be older than this record.
    /// </summary>
    public void Reconcile(long atUnixMs, RegistryState registry, List<HealthRecord> records)
    {
        var there = registry.Entries.Select(entry => (entry.Key, entry.Instance)).ToHashSet();
        var further = new List<ServiceEntry>();
        foreach (var entry in registry.Entries.Where(entry => !(registry.Unheard.Contains(entry.Node) && IsGone(entry))))
        {
            // One that has taken over from another process at its own place replaces nothing elsewhere.
            var ids = _series.GetValueOrDefault(new HealthSubject(entry.Instance, entry.Node))?.PointIds ?? [];
            if (IsFurther(entry) && ids.All(id => there.Contains((new EntryKey(entry.Node, id), entry.Instance))))
                further.Add(entry);
            Note(atUnixMs, new RegistryNews(0, entry, Departure: null, ""), records);
        }
        foreach (var series in _series.Values.Where(series => !registry.Unheard.Contains(series.Subject.Node)))
        {
            var reason = registry.View.Find(series.Subject.Node) is null ? GoneEntry.LeftView : Missed;
            foreach (var id in series.PointIds.Where(id => id != series.GapId && !there.Contains((new EntryKey(series.Subject.Node, id), series.Subject.Instance)) && !IsAwaited(series.Subject, id)).ToList())
                Record(atUnixMs, series.Subject, series.NodeName, id, HealthRecordKind.Gone, HealthState.Down, reason, records);
        }
        foreach (var entry in further)
            Replace(atUnixMs, entry, records);
    }

    /// <summary>Brings the record into line with proctor: an instance that it misses is down, also if it has never registered, and no other is.</summary>
    public void Expect(long atUnixMs, IReadOnlyDictionary<string, PlacedService> services, List<HealthRecord> records)
    {
        var gaps = _gaps.ListGaps(atUnixMs, services, _missing);
        foreach (var gap in gaps)
            Record(atUnixMs, gap.Subject, gap.NodeName, gap.PointId, HealthRecordKind.There, HealthState.Down, gap.Reason, records);
        foreach (var subject in _missing.WithGap.Except(gaps.Select(gap => gap.Subject)).ToList())
            Record(atUnixMs, subject, _series[subject].NodeName, _series[subject].GapId!, HealthRecordKind.Gone, HealthState.Left, NotExpected, records);
        foreach (var subject in _gaps.ListVacated(atUnixMs, services, _missing))
            Vacate(atUnixMs, subject, NotExpected, records);
    }

    /// <summary>This node leads from now on: the records that follow are of a new edition, since nobody else's can be.</summary>
    /// <remarks>What it only remembers is put aside until <see cref="Recall"/>: others may know what came after it.</remarks>
    public void Lead(ulong edition)
    {
        _former = _hasMore ? null : (Edition, Sequence);
        (Edition, _hasMore) = (edition, false);
        // Only a leader looks: who was out of sight by now is on record, and not what this node saw when it led last.
        _outOfSight.Clear();
        _outOfSight.UnionWith(_series.Values.Where(series => series.IsOutOfSight).Select(series => series.Subject.Node));
        if (!_isRemembered)
            return;
        (_earlier, _isRemembered, _former) = (Export(), false, null);
        _series.Clear();
        _missing.Clear();
        (_changes, SinceUnixMs) = (0, long.MaxValue);
    }

    /// <summary>Takes a part of the book that an earlier run of this node kept, before anything else. After the parts come the records, by <see cref="TakeAgain"/>, and then <see cref="Remember"/>.</summary>
    public void Recollect(HealthBook part)
    {
        ArgumentNullException.ThrowIfNull(part);
        (Sequence, SinceUnixMs) = (part.Sequence, part.SinceUnixMs);
        foreach (var history in part.Histories)
        {
            if (_series.Count < options.MaxSubjects && !_series.ContainsKey(history.Subject))
                Load(history);
        }
    }

    /// <summary>What was taken so far is what an earlier run kept, until then: how things stood after it nobody here knows.</summary>
    /// <remarks>It is of an edition of its own: closed as it is, it doesn't say the same as the leader's book of that sequence.</remarks>
    public void Remember(long untilUnixMs)
    {
        foreach (var series in _series.Values)
            _changes += series.Close(untilUnixMs, NotKept);
        _isRemembered = _series.Count > 0;
    }

    /// <summary>The others were asked: what this node remembers goes in front of what is on record now. Returns whether there was anything; then it is another edition.</summary>
    public bool Recall(ulong edition)
    {
        if (_earlier is not { } earlier)
            return false;
        _earlier = null;
        Precede(earlier, isAwaited: true);
        (Edition, _former) = (edition, null);
        return true;
    }

    /// <summary>Whether a book of this edition and sequence says the same as this one.</summary>
    public bool IsCurrent(ulong edition, ulong sequence) =>
        sequence == Sequence && (edition == Edition || (edition, sequence) == _former);

    /// <summary>The leader says that its book, of this edition, is the same as this one.</summary>
    public void Continue(ulong edition) => Edition = edition;

    /// <summary>These nodes can't be reached, and all others can.</summary>
    public void See(long atUnixMs, IReadOnlyCollection<NodeId> outOfSight, List<HealthRecord> records)
    {
        if (_outOfSight.SetEquals(outOfSight))
            return;
        var moved = new SortedSet<NodeId>(_outOfSight);
        moved.SymmetricExceptWith(outOfSight);
        _outOfSight.Clear();
        _outOfSight.UnionWith(outOfSight);
        foreach (var series in _series.Values.Where(series => moved.Contains(series.Subject.Node)).ToList())
        {
            var (kind, reason) = _outOfSight.Contains(series.Subject.Node) ? (HealthRecordKind.OutOfSight, OutOfSight) : (HealthRecordKind.InSight, "");
            Record(atUnixMs, series.Subject, series.NodeName, "", kind, HealthState.Unknown, reason, records);
        }
    }

    /// <summary>Whoever of those remembered has not been heard of by now will not come back: processes and daemons have had time to find each other again.</summary>
    public void Miss(long atUnixMs, List<HealthRecord> records)
    {
        foreach (var (subject, ids) in _awaited)
        {
            foreach (var id in ids)
                Record(atUnixMs, subject, _series.TryGetValue(subject, out var series) ? series.NodeName : "", id, HealthRecordKind.Gone, HealthState.Down, NotBack, records);
        }
        _awaited.Clear();
    }

    /// <summary>Takes a record that the leader made; false where one before it is missing, and the book has to be fetched anew.</summary>
    public bool Take(HealthRecord record)
    {
        if (record.Sequence != Sequence + 1)
            return false;
        Apply(record);
        return true;
    }

    /// <summary>Takes a record that this node kept; one that the book before it has already is left out.</summary>
    public void TakeAgain(HealthRecord record)
    {
        ArgumentNullException.ThrowIfNull(record);
        if (record.Sequence > Sequence)
            Apply(record);
    }

    /// <summary>All of it.</summary>
    public HealthBook Export() => new(Edition, Sequence, SinceUnixMs, [.. _series.Values.Select(series => series.Export())]);

    /// <summary>Puts the leader's book in place of this one. What this one knows of the time before that one begins is kept.</summary>
    public void Adopt(HealthBook book)
    {
        var own = Export();
        _awaited.Clear();
        _series.Clear();
        _missing.Clear();
        _outOfSight.Clear();
        _changes = 0;
        (Edition, Sequence, SinceUnixMs, _former) = (book.Edition, book.Sequence, book.SinceUnixMs, null);
        foreach (var history in book.Histories.Take(options.MaxSubjects))
        {
            if (!_series.ContainsKey(history.Subject))
                Load(history);
        }
        if (own.SinceUnixMs < book.SinceUnixMs)
            Precede(own);
        if (_earlier is { } earlier && earlier.SinceUnixMs < SinceUnixMs)
            Precede(earlier);
        _hasMore = SinceUnixMs < book.SinceUnixMs;
        (_earlier, _isRemembered) = (null, false);
    }

    /// <summary>Puts what another book knows of the time before this one begins in front; returns whether there was anything. Then it is another edition.</summary>
    public bool Merge(HealthBook book, ulong edition)
    {
        if (book.SinceUnixMs >= SinceUnixMs)
            return false;
        Precede(book, isAwaited: true);
        (Edition, _former) = (edition, null);
        return true;
    }

    /// <summary>The wall clock was stepped by <paramref name="stepMs"/>: moves the history with it, so that durations stay as they were. The book is a new edition.</summary>
    /// <remarks>A history that ends after <paramref name="formerNowUnixMs"/> was dated by another clock, and is not moved.</remarks>
    public void Shift(long formerNowUnixMs, long stepMs, ulong edition)
    {
        foreach (var series in _series.Values.Where(series => series.Last.AtUnixMs <= formerNowUnixMs))
            series.Shift(stepMs);
        // Never later: a follower would put its own, unmoved copy in front.
        if (stepMs < 0 && SinceUnixMs <= formerNowUnixMs)
            SinceUnixMs += stepMs;
        (Edition, _former) = (edition, null);
    }

    /// <summary>Drops what is too old to be told.</summary>
    public void Forget(long nowUnixMs)
    {
        var before = nowUnixMs - (long)options.Retention.TotalMilliseconds;
        foreach (var series in _series.Values.ToList())
        {
            _changes -= series.Forget(before);
            if (series.HasPoints || series.Last.AtUnixMs > before)
                continue;
            _changes -= series.ChangeCount;
            _series.Remove(series.Subject);
            _missing.Remove(series.Subject);
        }
        if (SinceUnixMs < before)
            SinceUnixMs = before;
    }

    /// <summary>What a window of the past looked like. Lines are ordered by name; nothing on record in it means no line.</summary>
    public ImmutableArray<HealthLine> Report(HealthQuestion question, IReadOnlyDictionary<string, PlacedService>? services = null)
    {
        var sheet = new HealthSheet(question, group);
        foreach (var series in FormerNodes.Merge(_series.Values, question))
            sheet.Add(series);
        var isOfServices = question is { Level: HealthLevel.Service, Version: "", Node: "" };
        return [.. sheet.Lines().Select(line => line.CountedBy(isOfServices ? services?.GetValueOrDefault(line.Name) : null))];
    }

    internal const string OutOfSight = "its node can't be reached";
    internal const string NotExpected = "it is no longer expected here";
    internal const string NotKept = "nobody kept the record";
    internal const string NotBack = "it did not come back";
    internal const string Missed = "it went while the leader changed";

    private bool IsGone(ServiceEntry entry) =>
        _series.TryGetValue(new HealthSubject(entry.Instance, entry.Node), out var series) && !series.PointIds.Contains(entry.InstanceId);

    // A new process, which does not just fill its own place again.
    private bool IsFurther(ServiceEntry entry)
    {
        var subject = new HealthSubject(entry.Instance, entry.Node);
        return !Placeholder.Is(entry.InstanceId)
            && !_missing.Contains(subject)
            && _series.GetValueOrDefault(subject)?.PointIds.Contains(entry.InstanceId) != true;
    }

    // Otherwise each node on which a service has crashed would count as down for as long as the record lasts.
    private void Replace(long at, ServiceEntry successor, List<HealthRecord> records)
    {
        if (_missing.FindOldest(successor.Instance.Api) is { } subject)
            Vacate(at, subject, $"replaced on {successor.NodeName}", records);
    }

    private void Vacate(long at, HealthSubject subject, string reason, List<HealthRecord> records)
    {
        var record = new HealthRecord(Sequence + 1, at, subject, _series[subject].NodeName, "", HealthRecordKind.Gone, HealthState.Left, reason);
        Apply(record);
        records.Add(record);
    }

    private bool IsAwaited(HealthSubject subject, string id) => _awaited.TryGetValue(subject, out var ids) && ids.Contains(id);

    private int ChangesEach => _changes < options.MaxChanges ? options.MaxChangesEach : HealthHistoryOptions.FewestChanges;

    private void Record(
        long at, HealthSubject subject, string nodeName, string instanceId, HealthRecordKind kind, HealthState state, string reason, List<HealthRecord> records)
    {
        var record = new HealthRecord(Sequence + 1, at, subject, nodeName, instanceId, kind, state, reason);
        if (_series.TryGetValue(subject, out var series) ? !series.IsNews(record) : kind != HealthRecordKind.There)
            return;
        Apply(record);
        records.Add(record);
    }

    private void Apply(HealthRecord record)
    {
        Sequence = record.Sequence;
        SinceUnixMs = Math.Min(SinceUnixMs, record.AtUnixMs);
        if (!_series.TryGetValue(record.Subject, out var series))
        {
            if (_series.Count >= options.MaxSubjects && _mayMakeRoom)
                MakeRoom();
            if (_series.Count >= options.MaxSubjects)
            {
                Unrecorded++;
                return;
            }
            _series.Add(record.Subject, series = new HealthSeries(record.Subject, record.NodeName));
        }
        _changes += series.Take(record, ChangesEach);
        _missing.Note(series);
        _mayMakeRoom |= !series.HasPoints;
    }

    // What is no more goes before what is there: those longest gone, a tenth at once.
    private void MakeRoom()
    {
        var gone = _series.Values.Where(series => !series.HasPoints).OrderBy(series => series.Last.AtUnixMs).ToList();
        var most = Math.Max(1, options.MaxSubjects / 10);
        foreach (var series in gone.Take(most))
        {
            _changes -= series.ChangeCount;
            _series.Remove(series.Subject);
            _missing.Remove(series.Subject);
        }
        _mayMakeRoom = gone.Count > most;
    }

    private void Load(HealthHistory history)
    {
        var series = new HealthSeries(history.Subject, history.NodeName);
        series.Load(history, options.MaxChangesEach);
        _changes += series.ChangeCount;
        _series.Add(history.Subject, series);
        _missing.Note(series);
    }

    // Who is only in the earlier book is gone by now where that was the leader's before: this book knows everybody who is there. But a leader that has just
    // begun has not heard everybody yet, and awaits who was there; and of whom somebody only remembers after a restart, who follows says nothing that
    // the leader, who may not have asked yet, would take for known. Nor does a book that has not begun say anything of anybody.
    private void Precede(HealthBook earlier, bool isAwaited = false)
    {
        foreach (var history in earlier.Histories)
        {
            if (_series.TryGetValue(history.Subject, out var series))
            {
                _changes += series.Precede(history, ChangesEach);
                continue;
            }
            if (_series.Count >= options.MaxSubjects)
                continue;
            var isOpen = !history.Points.IsEmpty && (isAwaited || SinceUnixMs == long.MaxValue || history.Changes is [.., { Reason: NotKept }]);
            if (isOpen && isAwaited)
                _awaited[history.Subject] = [.. history.Points.Select(point => point.Key)];
            if (isOpen && history.IsOutOfSight)
                _outOfSight.Add(history.Subject.Node);
            Load(isOpen ? history : history with { Points = [], IsOutOfSight = false, Changes = Ended(history) });
        }
        SinceUnixMs = Math.Min(SinceUnixMs, earlier.SinceUnixMs);
    }

    private ImmutableArray<HealthChange> Ended(HealthHistory history) =>
        history.Points.IsEmpty || history.Changes.IsEmpty
            ? history.Changes
            : history.Changes.Add(new HealthChange(Math.Max(history.Changes[^1].AtUnixMs, SinceUnixMs), HealthState.Down, Missed));
}
