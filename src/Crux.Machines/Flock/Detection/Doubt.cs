using Crux.Machines.Flock.Membership;

namespace Crux.Machines.Flock.Detection;

/// <summary>A member that this node is asking whether it is still there, or still hears.</summary>
internal sealed class Doubt(Slot subject, Instant now)
{
    private readonly uint _firstNumber = subject.ProbesSent;
    private uint _answeredUpTo;
    private long _earsFrom;

    public Slot Subject { get; } = subject;

    public MemberRecord Record { get; } = subject.Record;

    public Instant StartedAt { get; } = now;

    /// <summary>When the other observers were told, or told this node; null before.</summary>
    public Instant? SharedAt { get; set; }

    /// <summary>When the asking began that may end in an alarm; null while a few first probes are to settle it.</summary>
    public Instant? AskedSince { get; private set; }

    /// <summary>When the asking began, of this member or of one that it fell silent with.</summary>
    public Instant? SilentSince { get; set; }

    /// <summary>Set where it speaks, but seems not to hear or hardly gets through: only its answers count.</summary>
    public Trial? Trial { get; private set; }

    public bool IsTrial => Trial is not null;

    /// <summary>Only this node asks, to know whether it can wait for that observer's word.</summary>
    public bool IsPrivate { get; set; }

    /// <summary>The other observers of the subject are being asked too.</summary>
    public bool HasAskedAround { get; set; }

    public int Sent { get; set; }

    public Instant NextProbe { get; set; } = now;

    /// <summary>When it is told again, doubt or alarm; and how often it was.</summary>
    public Instant NextTelling { get; set; } = Instant.Never;

    public int Tellings { get; set; }

    public Alarm? Alarm { get; set; }

    public Instant? AlarmedAt { get; set; }

    /// <summary>It is asked with every turn of <see cref="Ears"/>.</summary>
    public bool IsAsked => AskedSince is not null && Alarm is null;

    /// <summary>Since when it has been asked without an answer; only once the asking has begun.</summary>
    public Instant InVainSince => Trial?.AnsweredAt is { } answered ? Instant.Max(answered, AskedSince!.Value) : AskedSince!.Value;

    public Instant NextStep => IsAsked ? NextTelling : Instant.Min(NextProbe, NextTelling);

    /// <summary>Whether the view still says of the subject what it said when the doubt began.</summary>
    public bool IsCurrent => Subject.Record == Record;

    public bool IsHeard => Subject.HeardAt > StartedAt;

    /// <summary>It was tried and alarmed on, is still in the view, and has spoken since: what was found may be so no more. At once where it was only silent, and answers.</summary>
    public bool IsOldFinding(Instant at) => Trial is { } trial && AlarmedAt is { } alarmed && Subject.HeardAt > alarmed
        && (at - alarmed >= Trial.Length || (trial.AnsweredAt > alarmed && !trial.FindsSick));

    /// <summary>It was alarmed on for as long as an alarm counts, and nothing came of it: the others hear the subject.</summary>
    public bool IsVain(Instant at) => at - AlarmedAt >= AlarmBook.Life;

    /// <summary>The asking begins.</summary>
    public void Ask(Instant at, Ears ears)
    {
        if (AskedSince is not null)
            return;
        (AskedSince, SilentSince, _earsFrom) = (at, at, ears.Heard);
        ears.Open();
    }

    /// <summary>From now on only answers count.</summary>
    public void Try(Instant at, Ears ears)
    {
        Ask(at, ears);
        Trial ??= new Trial(ears.TimePerProbe);
    }

    /// <summary>An answer: to which probe, how many have come there in all, and how many did not since the answer before.</summary>
    public void OnAnswer(uint number, ushort heard, int unarrived, Instant at, Ears ears)
    {
        var place = number - _firstNumber;
        if (place >= Subject.ProbesSent - _firstNumber)
            return;
        // Of others this node may have forgotten probes that they still count: those would hide as many that did not arrive.
        if (Subject.Rank != Slot.NotObserved && AskedSince is not null && place > _answeredUpTo)
            ears.OnGap(Subject.Address, place - _answeredUpTo, unarrived, HeardInVain(ears));
        _answeredUpTo = Math.Max(_answeredUpTo, place + 1);
        Trial?.OnAnswer(number, heard, at, ears.Heard, ears.Echo);
    }

    /// <summary>It was asked for long enough, while this node could hear; or for so long that no two outages in a row can have been the cause.</summary>
    public bool IsSilent(Instant at, Ears ears, Pace pace) =>
        at - InVainSince >= pace.MaxProbeTime || (at - InVainSince >= pace.ProbeTime + ears.WaryDelay && HeardInVain(ears) >= ears.Needed);

    /// <summary>From when on the time to the cut counts. A wary alarm comes later, and so must the cut: it has to gather those who died together.</summary>
    public Instant CountsFrom(Instant at, Ears ears) => SilentSince is { } since ? Instant.Min(at, IsTrial ? since : since + ears.WaryDelay) : at;

    private long HeardInVain(Ears ears) => ears.Heard - Math.Max(_earsFrom, Trial?.EarsAt ?? 0);
}
