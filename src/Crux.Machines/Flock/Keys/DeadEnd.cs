namespace Crux.Machines.Flock.Keys;

/// <summary>
/// Members that can't come to the same keys without a leader, and can't elect one without the same keys. Who finds itself so goes back to the join tier, where
/// those are who were started anew (ADR 0057).
/// </summary>
internal struct DeadEnd(FlockState state, KeyOrders orders, KeyCourier courier)
{
    private Instant _givesUpAt = Instant.Never;

    /// <summary>Gives up the keys in use, where they have been in the way for long enough.</summary>
    /// <param name="notice">The notice by which this node goes.</param>
    /// <param name="isDeaf">Whether others speak with keys that it has not.</param>
    public void Tick(KeyNotice? notice, bool isDeaf)
    {
        var ring = state.Gate.Ring;
        if (state.Fence is not null || notice is null || ring.Active is not { } active || state.Admission.IsRevoked(state.Id))
        {
            // At rest the courier is not touched: among ten thousand that would be a line of memory to wait for at every step.
            if (_givesUpAt != Instant.Never)
                (_givesUpAt, courier.HasWithheld) = (Instant.Never, false);
            return;
        }
        // Only members with these keys could tell it what it has to know to grant them. To grant all the same would give them to whom the operator shut out.
        courier.HasWithheld &= !(state.Admission.WasCurrent && orders.KnowsAllOf(notice));
        var awaitsNewerInVain = !isDeaf && active.Id != notice.Active && active.Id.Lineage == notice.Lineage;
        _givesUpAt = courier.HasWithheld || awaitsNewerInVain ? Instant.Min(_givesUpAt, state.Now + Rotation.Patience) : Instant.Never;
        if (state.Now < _givesUpAt)
            return;
        // As after a start: without its time a generation is asked for like one that is lacking, and granted to nobody, whoever leads next.
        for (var i = 0; i < ring.Count; i++)
            ring[i].Time.Forget();
        ring.Activate(state.Now, null);
    }
}
