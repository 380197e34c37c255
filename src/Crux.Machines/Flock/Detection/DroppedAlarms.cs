using Crux.Machines.Flock.Membership;

namespace Crux.Machines.Flock.Detection;

/// <summary>
/// Alarms of a node that ran late before it knew more: its doubts begin anew, with nothing, and what it told others stands for as long as
/// the subject is silent.
/// </summary>
internal sealed class DroppedAlarms(FlockState state, AlarmBook alarms, Retractions retractions)
{
    private readonly List<(Slot Subject, Instant At)> _all = [];

    /// <summary>A doubt is dropped. The book knows whether an alarm stands: it may be that of an earlier trial.</summary>
    public void Add(Slot subject)
    {
        if (alarms.Find(subject.Address)?.HasWordOf(state.Self.Address) == true)
            _all.Add((subject, state.Now));
    }

    /// <summary>Takes back those whose subject has spoken since.</summary>
    public void Tick()
    {
        for (var i = _all.Count - 1; i >= 0; i--)
        {
            var (subject, at) = _all[i];
            if (subject.HeardAt > at)
            {
                // Told even where a stall has struck it from the book here: the others still count it.
                alarms.Withdraw(subject.Address);
                retractions.Tell(subject);
            }
            if (subject.HeardAt > at || state.Now - at >= AlarmBook.Life)
                _all.RemoveAt(i);
        }
    }
}
