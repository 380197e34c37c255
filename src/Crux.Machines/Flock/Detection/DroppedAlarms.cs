using Crux.Machines.Flock.Membership;

namespace Crux.Machines.Flock.Detection;

/// <summary>
/// Alarms of a node that ran late before it knew more: its doubts begin anew, with nothing, and what it told others stands for as long as
/// the subject is silent.
/// </summary>
internal sealed class DroppedAlarms(FlockState state, Retractions retractions)
{
    private readonly List<(Slot Subject, Instant At)> _all = [];

    public void Add(Slot subject) => _all.Add((subject, state.Now));

    public void Clear() => _all.Clear();

    /// <summary>Takes back those whose subject has spoken since.</summary>
    public void Tick()
    {
        for (var i = _all.Count - 1; i >= 0; i--)
        {
            var (subject, at) = _all[i];
            if (subject.HeardAt > at)
                retractions.Withdraw(subject);
            if (subject.HeardAt > at || state.Now - at >= AlarmBook.Life)
                _all.RemoveAt(i);
        }
    }
}
