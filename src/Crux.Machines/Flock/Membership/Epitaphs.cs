namespace Crux.Machines.Flock.Membership;

/// <summary>
/// How boots ended whose tombstones have gone. A node may be away for longer than any tombstone lasts, and then tells of them as members.
/// Unlike a tombstone an epitaph is not gossiped, and does not keep the next boot from its address (ADR 0084).
/// </summary>
internal sealed class Epitaphs
{
    /// <summary>So many of the latest are kept at least, and twice as many at most.</summary>
    public const int Kept = 4_096;

    private Dictionary<ulong, (uint Incarnation, RecordStatus Status)> _newer = [];
    private Dictionary<ulong, (uint Incarnation, RecordStatus Status)> _older = [];

    public void Add(MemberRecord tombstone)
    {
        // What a liar has driven out of reach of a refutation must end with its tombstone.
        if (tombstone.Incarnation > Census.RoomToRefute)
            return;
        if (EndOf(tombstone) is { } known)
            tombstone = known;
        if (_newer.Count == Kept)
            (_older, _newer) = (_newer, []);
        _newer[Slot.KeyOf(tombstone)] = (tombstone.Incarnation, tombstone.Status);
    }

    /// <summary>That boot is a member again.</summary>
    public void Erase(MemberRecord member)
    {
        _newer.Remove(Slot.KeyOf(member));
        _older.Remove(Slot.KeyOf(member));
    }

    /// <summary>Whether one of these first lives is known to have ended; the salts are in the order of the slots.</summary>
    public bool HasAny(in BlockId block, in SlotSet slots, ReadOnlySpan<ulong> salts)
    {
        var next = 0;
        foreach (var slot in slots.Ascending)
        {
            if (EndOf(new MemberRecord(block.Slot((byte)slot), MemberRecord.FirstLife, RecordStatus.Alive, salts[next++])) is not null)
                return true;
        }
        return false;
    }

    /// <summary>The tombstone that ended this life, or a later one of its boot; null where none is known.</summary>
    public MemberRecord? EndOf(MemberRecord life)
    {
        var key = Slot.KeyOf(life);
        return (_newer.TryGetValue(key, out var end) || _older.TryGetValue(key, out end)) && end.Incarnation >= life.Incarnation
            ? life with { Incarnation = end.Incarnation, Status = end.Status }
            : null;
    }
}
