using Crux.Machines.Flock.Membership;

namespace Crux.Machines.Flock.Detection;

/// <summary>
/// Alarms of this node on members that it has heard since. The other observers are told: else links that fail for a moment, one after another, add up to
/// a verdict on one whom most could hear all the time.
/// </summary>
internal sealed class Retractions(FlockState state, Questions questions, AlarmBook alarms)
{
    /// <summary>Each is told so often, at the pace of an alarm: for longer than an outage of a link that is well.</summary>
    public const int Tellings = Questions.QuickTellings + 3;

    /// <summary>Under way at once: twice as many as one node watches. Further alarms are left to lapse.</summary>
    public const int MaxUnderWay = 2 * Observers.SmallFlock;

    private readonly List<(MemberRecord Subject, int Told, Instant Due)> _underWay = [];

    public Instant Due { get; private set; } = Instant.Never;

    /// <summary>The member was heard, or cleared: takes back this node's alarm on it, if there is one.</summary>
    public void Withdraw(Slot subject)
    {
        if (alarms.Withdraw(subject.Address))
            Tell(subject);
    }

    /// <summary>Tells the other observers that this node alarms on the member no more.</summary>
    public void Tell(Slot subject)
    {
        if (subject.Rank == Slot.NotObserved || _underWay.Count == MaxUnderWay)
            return;
        _underWay.Add((subject.Record, 0, state.Now));
        Due = state.Now;
    }

    public void Tick()
    {
        if (state.Now < Due)
            return;
        Due = Instant.Never;
        for (var i = _underWay.Count - 1; i >= 0; i--)
        {
            var (subject, told, due) = _underWay[i];
            if (told == Tellings || !Stands(subject))
            {
                _underWay.RemoveAt(i);
                continue;
            }
            if (state.Now >= due)
            {
                questions.TellRetraction(subject);
                _underWay[i] = (subject, told + 1, state.Now + Questions.TellingPeriod(told));
            }
            Due = Instant.Min(Due, _underWay[i].Due);
        }
    }

    private bool Stands(MemberRecord subject) =>
        state.View.TryGet(subject.Address, out var held) && held == subject && alarms.Find(subject.Address)?.HasWordOf(state.Self.Address) != true;
}
