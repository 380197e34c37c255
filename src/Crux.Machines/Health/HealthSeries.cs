using System.Collections.Immutable;
using Crux.Machines.Registry;

namespace Crux.Machines.Health;

/// <summary>The history of one service on one node, as it grows.</summary>
internal sealed class HealthSeries(HealthSubject subject, string nodeName)
{
    // One, nearly always: a list is smaller than any table.
    private readonly List<KeyValuePair<string, HealthState>> _points = [];
    private readonly List<HealthChange> _changes = [];
    private RolledHistory? _rolled;

    public HealthSubject Subject => subject;

    public string NodeName { get; private set; } = nodeName;

    public bool IsOutOfSight { get; private set; }

    public bool HasPoints => _points.Count > 0;

    public int ChangeCount => _changes.Count;

    /// <summary>The points that are there.</summary>
    public IEnumerable<string> PointIds => _points.Select(point => point.Key);

    /// <summary>The point that stands for the instances that proctor misses here; null if there is none.</summary>
    public string? GapId => _points.Find(IsGap).Key;

    /// <summary>How many instances it has or should have now.</summary>
    public int Expected => Last.State switch
    {
        HealthState.Left => 0,
        HealthState.Unknown => Math.Max(1, _points.Count(point => !IsGap(point))),
        _ => 1 + Last.FurtherUp + Last.FurtherDown,
    };

    /// <summary>How it stands, and since when.</summary>
    public HealthChange Last => _changes.Count > 0 ? _changes[^1] : default;

    public long FirstAtUnixMs => _rolled?.FromUnixMs ?? (_changes.Count > 0 ? _changes[0].AtUnixMs : 0);

    /// <summary>Whether this record tells something new of it.</summary>
    public bool IsNews(HealthRecord record) => record.Kind switch
    {
        HealthRecordKind.There => Find(record.InstanceId) is var index && (index < 0 || _points[index].Value != record.State),
        HealthRecordKind.Gone => Find(record.InstanceId) >= 0,
        HealthRecordKind.OutOfSight => !IsOutOfSight && HasPoints,
        _ => IsOutOfSight,
    };

    /// <summary>Takes a record; returns how many changes more there are.</summary>
    public int Take(HealthRecord record, int maxChanges)
    {
        NodeName = record.NodeName;
        var isGap = PlaceGap.CountOf(record.InstanceId) > 0;
        // A place has one gap. The loss of its node ends that too, so that the loss is on record with its own reason.
        if (isGap || record is { Kind: HealthRecordKind.Gone, Reason: GoneEntry.LeftView })
            _points.RemoveAll(IsGap);
        var index = Find(record.InstanceId);
        if (record.Kind == HealthRecordKind.There && index < 0)
            _points.Add(new(record.InstanceId, record.State));
        else if (record.Kind == HealthRecordKind.There)
            _points[index] = new(record.InstanceId, record.State);
        else if (record.Kind == HealthRecordKind.Gone && index >= 0)
            _points.RemoveAt(index);
        IsOutOfSight = record.Kind switch { HealthRecordKind.OutOfSight => true, HealthRecordKind.InSight => false, _ => IsOutOfSight && HasPoints };
        var state = HasPoints ? IsOutOfSight ? HealthState.Unknown : _points.Max(point => Rank(point.Value)).State : record.State;
        var up = state == HealthState.Up ? _points.Count(point => point.Value == HealthState.Up) : 0;
        var down = state == HealthState.Unknown ? 0 : PlaceGap.CountOf(GapId ?? "");
        var reason = down > 0 && !isGap ? Last.Reason : state == HealthState.Up && down == 0 ? "" : record.Reason;
        var change = new HealthChange(record.AtUnixMs, state, reason, Math.Max(0, up - 1), state == HealthState.Down ? Math.Max(0, down - 1) : down);
        if (_changes.Count > 0 && _changes[^1].StandsLike(change))
            return 0;
        SetBack(record.AtUnixMs);
        _changes.Add(change);
        return 1 - Fold(maxChanges);
    }

    /// <summary>Puts what another record has of the time before this one's begin in front; returns how many changes more there are.</summary>
    public int Precede(HealthHistory earlier, int maxChanges)
    {
        var from = _rolled?.FromUnixMs ?? (_changes.Count > 0 ? _changes[0].AtUnixMs : long.MaxValue);
        var older = earlier.Changes.Where(change => change.AtUnixMs < from).ToList();
        // A history that was rolled up already has no place where single changes could go.
        if (_rolled is not null || (older.Count == 0 && (earlier.Rolled is null || earlier.Rolled.UntilUnixMs > from)))
            return 0;
        var before = _changes.Count;
        if (older.Count > 0 && _changes.Count > 0 && older[^1].StandsLike(_changes[0]))
            _changes.RemoveAt(0);
        _changes.InsertRange(0, older);
        _rolled = earlier.Rolled;
        Fold(maxChanges);
        return _changes.Count - before;
    }

    /// <summary>Drops what is older than <paramref name="before"/>, but for the state it led to; returns how many changes less there are.</summary>
    public int Forget(long before)
    {
        var count = 0;
        while (count + 1 < _changes.Count && _changes[count + 1].AtUnixMs <= before)
            count++;
        _changes.RemoveRange(0, count);
        if (_rolled?.UntilUnixMs <= before || (count > 0 && _rolled is not null))
            _rolled = null;
        return count;
    }

    /// <summary>Nobody knows how it stands from <paramref name="until"/> on; returns how many changes more there are.</summary>
    public int Close(long until, string reason)
    {
        if (!HasPoints || _changes.Count == 0)
            return 0;
        for (var i = 0; i < _points.Count; i++)
            _points[i] = new(_points[i].Key, HealthState.Unknown);
        IsOutOfSight = false;
        if (_changes[^1].State == HealthState.Unknown)
            return 0;
        _changes.Add(new(Math.Max(until, _changes[^1].AtUnixMs), HealthState.Unknown, reason));
        return 1;
    }

    /// <summary>Moves all its times by the same amount.</summary>
    public void Shift(long ms)
    {
        for (var i = 0; i < _changes.Count; i++)
            _changes[i] = _changes[i] with { AtUnixMs = _changes[i].AtUnixMs + ms };
        if (_rolled is { } rolled)
            _rolled = rolled with { FromUnixMs = rolled.FromUnixMs + ms, UntilUnixMs = rolled.UntilUnixMs + ms };
    }

    public HealthHistory Export() => new(subject, NodeName, [.. _points], IsOutOfSight, _rolled, [.. _changes]);

    /// <summary>Begins with what another record holds, rolled up where that is more than a history may have.</summary>
    public void Load(HealthHistory history, int maxChanges)
    {
        (NodeName, IsOutOfSight, _rolled) = (history.NodeName, history.IsOutOfSight, history.Rolled);
        _points.AddRange(history.Points);
        _changes.AddRange(history.Changes);
        Fold(maxChanges);
    }

    /// <summary>The changes after <paramref name="from"/>, and the one that was in force then.</summary>
    public ImmutableArray<HealthChange> Since(long from)
    {
        var told = Told().ToList();
        var first = told.FindLastIndex(change => change.AtUnixMs <= from);
        return [.. told.Skip(Math.Max(0, first))];
    }

    /// <summary>How many changes fell into the time from <paramref name="from"/> on, those included that were rolled up.</summary>
    public int CountSince(long from) => Told().Count(change => change.AtUnixMs > from) + (_rolled is { } rolled && rolled.UntilUnixMs > from ? rolled.Changes : 0);

    /// <summary>Marks each of the equal pieces of a window with the states that occur in it, and tallies the window.</summary>
    public HealthTally Survey(long from, long until, Span<HealthMarks> pieces)
    {
        var tally = default(HealthTally);
        if (_rolled is { } rolled && rolled.UntilUnixMs > from)
        {
            var begin = Math.Max(from, rolled.FromUnixMs);
            tally += rolled.Tally.Share(rolled.UntilUnixMs - begin, rolled.UntilUnixMs - rolled.FromUnixMs);
            Mark(begin, rolled.UntilUnixMs, rolled.Tally.Marks, from, until, pieces);
        }
        for (var i = 0; i < _changes.Count; i++)
        {
            var begin = Math.Max(from, _changes[i].AtUnixMs);
            var end = i + 1 < _changes.Count ? Math.Min(until, _changes[i + 1].AtUnixMs) : until;
            if (end <= begin)
                continue;
            var part = _changes[i].TallyOver(end - begin);
            tally += part;
            Mark(begin, end, part.Marks, from, until, pieces);
        }
        return tally;
    }

    private static void Mark(long begin, long end, HealthMarks marks, long from, long until, Span<HealthMarks> pieces)
    {
        end = Math.Min(end, until);
        if (pieces.IsEmpty || end <= begin)
            return;
        var first = (int)((Int128)(begin - from) * pieces.Length / (until - from));
        var last = (int)(((Int128)(end - from) * pieces.Length - 1) / (until - from));
        for (var i = first; i <= last && i < pieces.Length; i++)
            pieces[i] |= marks;
    }

    // Clocks of two leaders may differ, and a history never goes back. The newest clock counts: had it to wait until it comes to the time of one
    // that was ahead, nothing that happens until then would show.
    private void SetBack(long at)
    {
        for (var i = _changes.Count - 1; i >= 0 && _changes[i].AtUnixMs > at; i--)
            _changes[i] = _changes[i] with { AtUnixMs = at };
        if (_rolled is not { } rolled || rolled.UntilUnixMs <= at)
            return;
        var from = Math.Min(rolled.FromUnixMs, at);
        _rolled = new(from, at, rolled.Tally.Share(at - from, rolled.UntilUnixMs - rolled.FromUnixMs), rolled.Changes);
    }

    // The oldest change and the time until the next one go into what is rolled up.
    private int Fold(int maxChanges)
    {
        var folded = 0;
        for (; _changes.Count > maxChanges; folded++)
        {
            var (oldest, next) = (_changes[0], _changes[1]);
            _rolled ??= new(oldest.AtUnixMs, oldest.AtUnixMs, default, 0);
            _rolled = _rolled with
            {
                UntilUnixMs = next.AtUnixMs, Tally = _rolled.Tally + oldest.TallyOver(next.AtUnixMs - oldest.AtUnixMs), Changes = _rolled.Changes + 1,
            };
            _changes.RemoveAt(0);
        }
        return folded;
    }

    // That one more instance serves beside others is no news.
    private IEnumerable<HealthChange> Told() =>
        _changes.Where((change, i) => i == 0 || (change.State, change.FurtherDown) != (_changes[i - 1].State, _changes[i - 1].FurtherDown));

    private static bool IsGap(KeyValuePair<string, HealthState> point) => PlaceGap.CountOf(point.Key) > 0;

    private int Find(string instanceId) => _points.FindIndex(point => point.Key == instanceId);

    // Of several processes the one that fares best says how the service fares.
    private static (int Order, HealthState State) Rank(HealthState state) => (state switch
    {
        HealthState.Up => 4, HealthState.Draining => 3, HealthState.Unknown => 2, HealthState.Down => 1, _ => 0,
    }, state);
}
