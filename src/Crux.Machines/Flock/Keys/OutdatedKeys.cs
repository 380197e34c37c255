using Crux.Machines.Flock.Authority;

namespace Crux.Machines.Flock.Keys;

/// <summary>
/// Up to which generation keys will not do any more, because somebody who may have them was shut out since, or the secret was replaced. Every member remembers it, for one
/// of them leads next.
/// </summary>
internal sealed class OutdatedKeys(FlockState state, KeyOrders orders)
{
    private (Id128 Lineage, uint Number)? _noted;

    /// <summary>
    /// The last generation that was known then; null where there was nothing of the kind. A notice that answers an earlier order than that is of a leader
    /// that had not heard of it, however new what it names.
    /// </summary>
    public uint? LastOf(KeyNotice? notice) =>
        notice is null ? null
        : orders.LastOutdating > notice.Order ? notice.Newest
        : notice.Lineage == _noted?.Lineage ? _noted.Value.Number
        : null;

    /// <summary>An order shuts somebody out. By its number it may be older than the last one that was answered: it was given beyond a split.</summary>
    public void Note(OperatorOrder order, KeyNotice? notice)
    {
        if (notice is not null && notice.Order != order.Sequence && state.Admission.WasCurrent)
            _noted = (notice.Lineage, notice.Newest);
    }
}
