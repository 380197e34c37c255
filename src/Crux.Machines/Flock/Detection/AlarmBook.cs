using Crux.Machines.Flock.Keys;
using Crux.Machines.Flock.Membership;

namespace Crux.Machines.Flock.Detection;

/// <summary>The alarms in force, each checked once, by subject.</summary>
internal sealed class AlarmBook(FlockState state, Observers observers)
{
    /// <summary>How long an alarm counts.</summary>
    public static readonly TimeSpan Life = TimeSpan.FromSeconds(10);

    /// <summary>Alarms kept on one subject: more than a small flock has members, and than a large one has observers of one.</summary>
    public const int MaxPerSubject = 24;

    /// <summary>
    /// Subjects of others' alarms kept at once. More fall silent where the network fails, which a survey finds and no count of alarms; and of
    /// thousands that did die the rest have their turn when these are gone. Who weighed alarms on all of eight thousand that it lost
    /// would do nothing else.
    /// </summary>
    public const int MaxOfOthers = 1_024;

    /// <summary>Subjects kept at once, with those on whom this node alarms itself.</summary>
    public const int MaxSubjects = 2 * MaxOfOthers;

    /// <summary>
    /// Subjects of others' alarms for which it is found out who watches them, at once and a second: each takes a walk through the view.
    /// </summary>
    public const int SearchBurst = 2 * MaxOfOthers;

    /// <inheritdoc cref="SearchBurst"/>
    public const double SearchesPerSecond = 250;

    private readonly Dictionary<NetAddress, AlarmCase> _bySubject = [];
    private readonly List<AlarmCase> _cases = [];
    private readonly TokenBucket _searches = new(SearchBurst, SearchesPerSecond);
    private ulong _viewSeen;

    /// <summary>Changes whenever an alarm comes in or is taken back.</summary>
    public ulong Version { get; private set; }

    /// <summary>Changes whenever somebody else is <see cref="AlarmCase.IsSilent"/> than before.</summary>
    public ulong Silences { get; private set; }

    public bool IsEmpty => _cases.Count == 0;

    /// <summary>All that have alarms, by address.</summary>
    public IReadOnlyList<AlarmCase> Cases => _cases;

    /// <summary>Members on whom the alarms suffice, and who go with the next cut: what others say of their end changes nothing any more.</summary>
    public HashSet<NetAddress> Condemned { get; } = [];

    /// <summary>Takes another's alarm on a member that may go at <paramref name="cutAt"/>.</summary>
    public AlarmFinding Add(Alarm alarm, Instant cutAt)
    {
        if (!state.View.TryGet(alarm.Subject, out var subject) || !subject.IsLive || !alarm.IsOf(subject) || !state.View.IsLive(alarm.Observer))
            return AlarmFinding.Refused;
        // Cheap things first: where everybody alarms on everybody, most of it changes nothing and must not cost a check.
        var known = Find(alarm.Subject);
        if (known is null ? _cases.Count >= MaxOfOthers : known.Renew(alarm, subject, state.Now))
            return AlarmFinding.Refused;
        if (!observers.Knows(subject) && !_searches.TryTake(state.Now))
            return AlarmFinding.Refused;
        if (!observers.IsOne(alarm.Observer, subject) || alarm.Observer == state.Self.Address)
            return AlarmFinding.Refused;
        if (state.View.BlobOf(alarm.Observer) is not { } blob)
            return AlarmFinding.Unproven;
        if (alarm.IsSignedRight(state, blob) != true)
            return AlarmFinding.Refused;
        Put(alarm, cutAt);
        return AlarmFinding.Taken;
    }

    /// <summary>Takes this node's own alarm.</summary>
    public void AddOwn(Alarm alarm, Instant cutAt) => Put(alarm, cutAt);

    public AlarmCase? Find(NetAddress subject) => _bySubject.GetValueOrDefault(subject);

    /// <summary>Whether one that watches the slot alarms on this life of it; where all watch all, this node itself (ADR 0046).</summary>
    public bool IsDoubted(MemberRecord subject) =>
        Find(subject.Address) is { } one && one.CountOn(subject, state.Now) > 0 && (!observers.IsSmall || one.HasWordOf(state.Self.Address));

    /// <summary>A member on whom the alarms suffice goes at that time, if it would have gone later: nobody else is silent.</summary>
    public void Hasten(MemberRecord subject, Instant at)
    {
        if (Find(subject.Address) is not { } known || known.CutAt(subject, state.Now) <= at)
            return;
        known.Sooner = (subject.Incarnation, at);
        Version++;
    }

    /// <summary>This node takes its alarm back: the subject was heard. False where it had none.</summary>
    public bool Withdraw(NetAddress subject) => Withdraw(subject, state.Self.Address);

    /// <summary>Another takes its alarm on a life back. Too late where the alarms suffice: that verdict is on its way to all, who must cut alike.</summary>
    public void Retract(NetAddress subject, uint incarnation, NetAddress observer)
    {
        if (!Condemned.Contains(subject) && state.View.TryGet(subject, out var held) && held.Incarnation == incarnation)
            Withdraw(subject, observer);
    }

    /// <summary>This node takes back everything it said.</summary>
    public void WithdrawAll()
    {
        foreach (var one in _cases)
            one.Withdraw(state.Self.Address);
        Version++;
    }

    /// <summary>Forgets alarms that are old or speak of what is gone, and counts the others.</summary>
    /// <remarks>After each alarm that comes in, and in a split those are thousands: whatever can't have changed is left as it was.</remarks>
    public void Review()
    {
        var hasViewChanged = _viewSeen != state.View.Version;
        _viewSeen = state.View.Version;
        var left = 0;
        for (var i = 0; i < _cases.Count; i++)
        {
            var one = _cases[i];
            if (one.IsStale || state.Now >= one.ExpiresAt || (hasViewChanged && RecordOf(one) != one.Record))
            {
                var wasSilent = one.IsSilent;
                var isLeft = one.Review(RecordOf(one), state.Now, state.Self.Address, observers.IsSmall);
                Silences += wasSilent != one.IsSilent ? 1UL : 0;
                if (!isLeft)
                {
                    _bySubject.Remove(one.Subject);
                    continue;
                }
            }
            _cases[left++] = one;
        }
        _cases.RemoveRange(left, _cases.Count - left);
    }

    private bool Withdraw(NetAddress subject, NetAddress observer)
    {
        if (Find(subject)?.Withdraw(observer) != true)
            return false;
        Version++;
        return true;
    }

    private MemberRecord? RecordOf(AlarmCase one) => state.View.TryGetLive(one.Subject, out var record) ? record : null;

    private void Put(Alarm alarm, Instant cutAt)
    {
        if (Find(alarm.Subject) is not { } one)
        {
            if (_cases.Count == MaxSubjects)
                return;
            _bySubject.Add(alarm.Subject, one = new AlarmCase(alarm.Subject));
            _cases.Insert(PlaceOf(alarm.Subject), one);
        }
        one.Put(alarm, state.Now, cutAt);
        Version++;
    }

    private int PlaceOf(NetAddress subject)
    {
        var (low, high) = (0, _cases.Count);
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            (low, high) = _cases[middle].Subject.CompareTo(subject) < 0 ? (middle + 1, high) : (low, middle);
        }
        return low;
    }
}
