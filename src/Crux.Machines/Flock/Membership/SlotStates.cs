namespace Crux.Machines.Flock.Membership;

/// <summary>What a <see cref="ViewBlock"/> needs beyond one bitmap, once a slot of it holds anything but a known boot that is reachable and in its first life.</summary>
/// <param name="held">The slots that held such a one until now.</param>
internal sealed class SlotStates(in SlotSet held)
{
    public SlotSet Live = held;
    public SlotSet Reachable = held;

    /// <summary>Of the boot that is known there: of these no salt is kept here, and of all others it is in <see cref="Lives"/>.</summary>
    public SlotSet Known = held;

    public SlotSet Evicted;

    public SlotLives? Lives { get; set; }

    /// <summary>How many lives the known ones have behind them; null until one has any.</summary>
    public byte[]? PastLives { get; set; }

    public Partings? Partings { get; set; }

    /// <summary>Whether no slot was ever seen beyond its first life.</summary>
    public bool AreFirst => PastLives is null && Lives?.AreFirst != false;

    public uint IncarnationAt(int slot) => Known.Has(slot) ? MemberRecord.FirstLife + (PastLives?[slot] ?? 0u) : Lives!.IncarnationAt(slot);

    public RecordStatus StatusAt(int slot) => Reachable.Has(slot) ? RecordStatus.Alive
        : Live.Has(slot) ? RecordStatus.Unreachable
        : Evicted.Has(slot) ? RecordStatus.Evicted : RecordStatus.Left;

    /// <summary>Gives a slot a life; <paramref name="isKnown"/> says whether that is one of the boot that is known there.</summary>
    public void Set(int slot, in Life life, bool isKnown)
    {
        Live.Set(slot, life.IsLive);
        Reachable.Set(slot, life.Status == RecordStatus.Alive);
        Evicted.Set(slot, life.Status == RecordStatus.Evicted);
        var pastLives = life.Incarnation - MemberRecord.FirstLife;
        if (!isKnown || pastLives > byte.MaxValue)
        {
            Known.Remove(slot);
            (Lives ??= new SlotLives()).Set(slot, life.Salt, life.Incarnation);
            return;
        }
        if (pastLives > 0 || PastLives is not null)
            (PastLives ??= new byte[BlockId.Slots])[slot] = (byte)pastLives;
        Known.Add(slot);
        Lives?.Remove(slot);
    }

    public void Remove(int slot)
    {
        Live.Remove(slot);
        Reachable.Remove(slot);
        Evicted.Remove(slot);
        Known.Remove(slot);
        Lives?.Remove(slot);
    }
}
