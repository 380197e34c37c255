using Crux.Machines.Flock.Codec;
using Crux.Machines.Flock.Gossip;
using Crux.Machines.Flock.Membership;

namespace Crux.Machines.Flock.Detection;

/// <summary>All that finds out who is gone, put together; and what others say of it, taken apart.</summary>
internal sealed class DetectionParts
{
    private readonly FlockState _state;
    private readonly Questions _questions;
    private readonly AlarmBook _alarms;
    private readonly Observers _observers;
    private readonly LossMeter _loss;
    private readonly Hearing _hearing;
    private readonly Ears _ears;
    private readonly Laggards _laggards;
    private readonly Beats _beats;
    private LineTests? _lines;
    private Suspicions? _suspicions;

    public DetectionParts(FlockState state, Mail mail, Observers observers, AlarmBook alarms, Census census)
    {
        (_state, _alarms, _observers) = (state, alarms, observers);
        _loss = new LossMeter(state.Options);
        _questions = new Questions(state, mail, observers);
        var test = new HearingTest(state, _questions);
        _hearing = new Hearing(state, observers, test);
        Pulse = new Pulse(state, mail, observers, _hearing);
        _ears = new Ears(state, _questions, _loss);
        var survey = new Survey(state, _questions, _ears);
        var inquest = new Inquest(state, _questions, survey, _ears);
        Verdicts = new Verdicts(state, mail, alarms);
        Jury = new Jury(state, alarms, observers, Verdicts, inquest, survey, census);
        _laggards = new Laggards(state);
        Detector = new Detector(state, _questions, alarms, observers, _loss, _ears, _hearing, test, Pulse, inquest, survey, Jury, _laggards);
        _beats = new Beats(state, observers, _loss, _hearing, _laggards);
        census.Refuted = member => Estrangement.Test(member, _state.Now, _questions);
    }

    public Detector Detector { get; }

    public Pulse Pulse { get; }

    public Jury Jury { get; }

    public Verdicts Verdicts { get; }

    /// <summary>Made when an operator first asks.</summary>
    public LineTests Lines => _lines ??= new(_state, _questions, _observers, Detector, _laggards);

    public double BeatsLost => _loss.Counted;

    public int DoubtedAt(Instant now) => _suspicions?.Count(now) ?? 0;

    public LinkOutage? OutageBefore(Instant now) => _ears.OutageBefore(now);

    public bool OnBeat(Slot sender, ref WireReader reader)
    {
        var (number, hearing) = (reader.UInt16(), reader.Byte());
        if (reader.Failed)
            return false;
        if (_beats.Take(sender, number, hearing))
            Detector.OnSickBeat(sender);
        return true;
    }

    public bool OnAck(Slot sender, ref WireReader reader)
    {
        var (number, heard) = (reader.UInt32(), reader.UInt16());
        if (reader.Failed)
            return false;
        Detector.OnAck(sender, number, heard);
        _lines?.OnAck(sender, number, heard);
        return true;
    }

    public bool TryTake(Slot sender, MessageKind kind, ref WireReader reader)
    {
        switch (kind)
        {
            case MessageKind.Probe:
                return OnProbe(sender, ref reader);
            case MessageKind.Doubt:
                return OnDoubt(sender, ref reader);
            case MessageKind.Alarm:
                return OnAlarm(sender, ref reader);
            default:
                return Verdicts.OnVerdicts(sender, ref reader);
        }
    }

    private bool OnProbe(Slot sender, ref WireReader reader)
    {
        var number = reader.UInt32();
        if (reader.Failed)
            return false;
        _hearing.Probed(sender, number);
        _questions.OnProbe(sender, number);
        return true;
    }

    private bool OnDoubt(Slot sender, ref WireReader reader)
    {
        var (subject, incarnation, form) = Questions.ReadDoubt(ref reader);
        if (reader.Failed)
            return false;
        if (form == DoubtForm.Retracted)
        {
            _alarms.Retract(subject, incarnation, sender.Address);
            return true;
        }
        if (subject == _state.Self.Address)
        {
            (_suspicions ??= new()).Add(_state.Now);
            if (form == DoubtForm.Mute)
                _state.CalledMuteAt = _state.Now;
        }
        Detector.OnDoubt(subject, incarnation, isTrial: form == DoubtForm.Tried);
        return true;
    }

    private bool OnAlarm(Slot sender, ref WireReader reader)
    {
        var (alarm, asked) = Questions.ReadAlarm(sender, _state.View, ref reader);
        if (reader.Failed)
            return false;
        // Whoever has not heard of the doubt hears of it now.
        Detector.OnDoubt(alarm.Subject, alarm.Incarnation, isTrial: false);
        if (_alarms.Add(alarm, _state.Now - asked + Jury.CutTime) == AlarmFinding.Unproven)
            _state.WantBlob(sender);
        return true;
    }
}
