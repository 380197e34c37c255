namespace Crux.Machines.Flock.Membership;

/// <summary>Something of some of a block's slots. In a large flock a node has to do with a few dozen among thousands of members: no more room than for those.</summary>
/// <remarks>A field of who has it.</remarks>
internal struct SlotMap<T>
    where T : class
{
    private const int FirstRoom = 3;

    // In the order of their slots.
    private Entry[]? _entries;
    private SlotSet _slots;

    public readonly SlotSet Slots => _slots;

    public readonly T? this[int slot] => _slots.Has(slot) ? _entries![_slots.Rank(slot)].Value : null;

    public void Set(int slot, T value)
    {
        var (place, count) = (_slots.Rank(slot), _slots.Count);
        if (!_slots.Has(slot))
        {
            if (count == (_entries?.Length ?? 0))
                Array.Resize(ref _entries, Math.Clamp(2 * count, FirstRoom, BlockId.Slots));
            _entries.AsSpan(place..count).CopyTo(_entries.AsSpan(place + 1));
            _slots.Add(slot);
        }
        _entries![place] = new Entry(value);
    }

    /// <summary>False where there was nothing.</summary>
    public bool Remove(int slot)
    {
        if (!_slots.Has(slot))
            return false;
        var (place, count) = (_slots.Rank(slot), _slots.Count);
        _entries.AsSpan((place + 1)..count).CopyTo(_entries.AsSpan(place));
        _entries![count - 1] = default;
        _slots.Remove(slot);
        return true;
    }

    // An array of a class has the type of whatever is put into it checked.
    private readonly record struct Entry(T Value);
}
