namespace Crux.Machines.Flock.Election.Fenced;

/// <summary>
/// When a candidate gives a canvass up. Soon where answers are quick, since what has not come by then was refused. But an election waits for two disks, one
/// after the other: where those are slow, a candidate that gives up as soon is never elected, so it waits for as long as a lease can come of it (ADR 0050).
/// </summary>
internal sealed class CanvassTimeout
{
    private (ulong Number, Instant At)? _givenUp;
    private Instant _slowUntil;

    public Instant EndOf(Canvass canvass, NodeId self) => canvass.IsReal && (canvass.StartedAt < _slowUntil || !canvass.HasGranted(self))
        ? Instant.Max(canvass.EndsAt, canvass.StartedAt + ElectionRules.LeaseLife)
        : canvass.EndsAt;

    public void GaveUp(Instant now, Canvass canvass)
    {
        if (canvass.IsReal)
            _givenUp = (canvass.Number, now);
    }

    /// <summary>The candidate's vote for itself is on its disk.</summary>
    public void OnOwnVote(Instant now, Canvass canvass) => Note(now, canvass.StartedAt);

    /// <summary>A voter has answered the canvass of this number.</summary>
    public void OnVote(Instant now, ulong number)
    {
        if (_givenUp is { } canvass && canvass.Number == number)
            Note(now, canvass.At);
    }

    private void Note(Instant now, Instant expected)
    {
        if (now - expected > ElectionRules.LateVote)
            _slowUntil = now + ElectionRules.SlowSpell;
    }
}
