namespace Crux.Placement;

/// <summary>
/// The pause after each round of a loop, in which a busy loop collects work for the next round.
/// Time that the loop spent without work counts towards its next pauses, so that the few rounds of a small change follow at once.
/// </summary>
/// <param name="length">The pause of a loop that is never idle.</param>
/// <param name="burst">How many pauses a long rest can save.</param>
internal sealed class LoopPause(TimeSpan length, int burst)
{
    private TimeSpan _saved;

    public void NoteIdle(TimeSpan time) =>
        _saved = TimeSpan.FromTicks(Math.Clamp((_saved + time).Ticks, 0, length.Ticks * burst));

    public TimeSpan Next()
    {
        var used = _saved < length ? _saved : length;
        _saved -= used;
        return length - used;
    }
}
