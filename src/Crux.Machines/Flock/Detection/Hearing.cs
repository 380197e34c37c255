using Crux.Machines.Flock.Membership;

namespace Crux.Machines.Flock.Detection;

/// <summary>
/// How much of what should reach this node does. It tells its observers with every beat, so that a node that can speak but not
/// hear is found out; and one that hears little judges nobody.
/// </summary>
/// <remarks>Members of whom nothing at all was heard are left out: they may have died, or be out of reach.</remarks>
internal sealed class Hearing(FlockState state, Observers observers, HearingTest test)
{
    /// <summary>What happened before this does not count.</summary>
    public static readonly TimeSpan Memory = TimeSpan.FromSeconds(6);

    /// <summary>A member that is watched for less long says nothing yet.</summary>
    public static readonly TimeSpan MinWatch = TimeSpan.FromSeconds(4);

    /// <summary>
    /// Up to this part a node is hard of hearing: six of eighteen beats. With 80 % of its datagrams lost that is so nine times in ten; at
    /// 30 % once in 1,000 looks, and then costs some probes.
    /// </summary>
    public const double Poor = 0.35;

    /// <summary>Up to this part it is tested: 80 % loss comes below it within 6 s, and 30 % does for a twentieth of the time.</summary>
    public const double Doubtful = 0.5;

    /// <summary>A finding stands so long after the last beat: as the alarms that others raise on it, by which time it has heard of its end.</summary>
    public static readonly TimeSpan StandsFor = AlarmBook.Life;

    /// <summary>Beats remembered: more come only from a member that sends too many.</summary>
    public const int MaxBeats = 96;

    /// <summary>What is told where too little is known to say anything.</summary>
    public const byte Unknown = byte.MaxValue;

    /// <summary>What is told by who runs late, and neither doubts nor alarms for a moment; or, where it stutters, only slowly.</summary>
    public const byte JudgesNobody = 254;

    /// <summary>What is told by who can't keep up with what comes, and judges at a slower <see cref="Pace"/>: what it misses says nothing of its line.</summary>
    public const byte Lags = 253;

    // Those of three members for as long as they are remembered, and a few more.
    private const int UsualBeats = 24;

    private readonly Queue<(Slot From, Instant At)> _beats = new(UsualBeats);
    private ProbeGaps? _probes;
    private Instant _lastAt;
    private Instant _lookDue;

    /// <summary>A beat came.</summary>
    public void Heard(Slot from)
    {
        _lastAt = state.Now;
        // Whoever is not expected to send any must not push out those that are counted.
        if (_beats.Count == MaxBeats && from.Rank >= Observers.BeatObservers)
            return;
        if (_beats.Count == MaxBeats)
            _beats.Dequeue();
        _beats.Enqueue((from, state.Now));
    }

    /// <summary>A probe came.</summary>
    public void Probed(Slot from, uint number) => (_probes ??= new()).Heard(from, number, state.Now);

    /// <summary>The part of expected beats that came from those heard at all, 0 to 1; null where none was watched for long.</summary>
    public double? Part
    {
        get
        {
            while (_beats.TryPeek(out var first) && state.Now - first.At >= Memory)
                _beats.Dequeue();
            var (isKnown, heard, expected) = (false, 0, 0.0);
            foreach (var subject in observers.Beating)
            {
                if (subject.Rank >= Observers.BeatObservers || state.Now - subject.ObservedSince is var watched && watched < MinWatch)
                    continue;
                isKnown = true;
                if (CountFrom(subject) is not (> 0 and var count))
                    continue;
                heard += count;
                expected += TimeSpan.FromTicks(Math.Min(watched.Ticks, Memory.Ticks)) / observers.BeatInterval;
            }
            return isKnown ? heard == 0 ? 0 : Math.Min(1, heard / expected) : null;
        }
    }

    /// <summary><see cref="Part"/> in percent, as beats carry it; never more than is poor, where a test has just found that.</summary>
    public byte InPercent =>
        state.Now < state.LateUntil && (!IsPoor || state.Pace.IsSlowed) ? JudgesNobody
        : state.Pace.IsSlowed ? Lags
        : Part is { } part ? (byte)Math.Round(100 * (test.FoundPoor ? Math.Min(part, Poor) : part)) : Unknown;

    /// <summary>This node hears little, yet something, and did so a moment ago: neither is it alone, nor did all die that it watches.</summary>
    public bool IsPoor { get; private set; }

    /// <summary>Looks how well this node hears, and has it tested where that is not clear.</summary>
    public void Tick()
    {
        // What is counted are seconds of beats: there is no need to look after each datagram.
        if (state.Now < _lookDue)
            return;
        _lookDue = state.Now + (state.Options.BeatPeriod / 8);
        Look();
        if (!IsPoor)
            return;
        state.HearsPoorlyUntil = state.Now + state.Options.BeatPeriod;
        if (_probes?.ManyAt is { } at && MissesProbes)
            state.DeafUntil = at + StandsFor;
    }

    private void Look()
    {
        var part = state.Now - _lastAt < state.Options.SilenceWindow ? Part : null;
        // No beat tells nothing new while others speak: those from whom beats came may have evicted this node, and then are not silent.
        var isAlone = state.Now - Instant.Max(_lastAt, state.HeardAt) >= state.Options.SilenceWindow;
        // Those who stand still with it send fewer beats: where it stutters, only the test tells of its line.
        IsPoor = part is > 0 ? (part <= Poor && !state.Pace.Stutters) || test.FoundPoor : !isAlone && StandsWithoutBeats;
        if (part is > 0 and <= Doubtful)
            test.Open();
    }

    private bool StandsWithoutBeats => (IsPoor && state.Now - _lastAt < StandsFor) || MissesProbes;

    // By chance the beats may cease before they are few: then its trial is the first that this node learns of it. Not where beats went on
    // afterwards; and not for ever, since one who is mute, or lies, makes such gaps too.
    private bool MissesProbes => _probes?.ManyAt is { } at && !state.Pace.IsSlowed
        && _lastAt - at < state.Options.SilenceWindow && state.Now - _lastAt < 2 * StandsFor && state.Now - at < StandsFor;

    public static bool SaysPoor(byte percent) => percent <= 100 * Poor;

    // Who is watched keeps its slot.
    private int CountFrom(Slot subject)
    {
        var count = 0;
        foreach (var (from, _) in _beats)
            count += ReferenceEquals(from, subject) ? 1 : 0;
        return count;
    }
}
