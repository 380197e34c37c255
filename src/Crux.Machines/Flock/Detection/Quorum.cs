namespace Crux.Machines.Flock.Detection;

/// <summary>
/// Whether this side of a partition may give the other one up. By count: more than half of the view as it was when the first fell silent.
/// </summary>
internal sealed class Quorum(FlockState state)
{
    /// <summary>
    /// Whoever was evicted so shortly before the others were found unreachable fell silent with them. Not counting those, what is left of
    /// two equal halves is a majority.
    /// </summary>
    public static readonly TimeSpan OneBlow = Survey.FindingLife;

    private Instant? _splitAt;
    private Instant? _hereSince;
    private int _whole;
    private List<NetAddress>? _struck;
    private (ulong Version, int Count) _neverHere;

    /// <summary>Looks anew; to be called each second. Without anybody unreachable there is nothing to decide.</summary>
    public void Review()
    {
        var view = state.View;
        if (view.ReachableCount == view.LiveCount)
        {
            (_splitAt, _hereSince, _struck) = (null, null, null);
            if (state.IsSettled)
                _whole = view.LiveCount;
            return;
        }
        _splitAt ??= state.Now;
        if (_neverHere.Version != view.Version)
            _neverHere = (view.Version, view.NeverHereCount);
        // Who comes back after long brings some that left meanwhile and are forgotten here. They are no loss, unless it is this node that came to others.
        var neverHere = _whole * 2 > view.ReachableCount ? _neverHere.Count : 0;
        if (view.ReachableCount * 2 > view.LiveCount - neverHere + CountEvicted(_splitAt.Value))
            _hereSince ??= state.Now;
        else
            _hereSince = null;
    }

    /// <summary>
    /// Whether a majority has been here for so long. Where a split heals, the first that come back make a majority of a half: then the others
    /// are about to.
    /// </summary>
    public bool HasBeenHereFor(TimeSpan time) => _hereSince is { } since && state.Now - since >= time;

    // Those of the same blow count for as long as the split lasts, which may be longer than their tombstones.
    private int CountEvicted(Instant splitAt)
    {
        var evicted = state.View.EvictedSince(splitAt - OneBlow);
        if (state.Now - splitAt >= OneBlow)
            (_struck ??= [.. evicted]).RemoveAll(state.View.IsLive);
        return (_struck is null ? evicted : evicted.Union(_struck)).Count();
    }
}
