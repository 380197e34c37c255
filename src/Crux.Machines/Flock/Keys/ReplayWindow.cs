namespace Crux.Machines.Flock.Keys;

/// <summary>
/// Which of a sender's last 1,024 counters were seen. A sender counts over all its receivers, so the window is wide: what
/// one receiver gets has gaps.
/// </summary>
/// <remarks>A field of who has it: most of a large flock's senders are no more than this.</remarks>
internal struct ReplayWindow
{
    public const int SizeBits = 1024;

    // As many counters are kept by how far they lie behind the highest, for those who speak only once or twice.
    private const int Few = 4;

    private Seen? _seen;
    private ulong _highest;

    // One more than the distance: 0 is a place that is free.
    private Distances _few;

    /// <summary>The highest counter that was seen; 0 where none was.</summary>
    public readonly ulong Highest => _highest;

    /// <summary>Whether this counter is new, as far as the window can tell.</summary>
    public readonly bool IsFresh(ulong counter)
    {
        if (counter > _highest)
            return true;
        if (_highest - counter >= SizeBits)
            return false;
        return _seen is null ? !_few[..].Contains(DistanceOf(counter)) : (_seen.Words[Word(counter)] & Bit(counter)) == 0;
    }

    /// <summary>Notes a fresh counter whose frame has been authenticated.</summary>
    public void Mark(ulong counter)
    {
        if (_seen is null && TryMarkAmongFew(counter))
            return;
        MarkIn((_seen ??= Widen()).Words, counter);
    }

    private readonly ushort DistanceOf(ulong counter) => (ushort)(_highest - counter + 1);

    // Who falls out of the window makes room: so a member that speaks to this one now and then never needs more.
    private bool TryMarkAmongFew(ulong counter)
    {
        var ahead = counter > _highest ? counter - _highest : 0;
        var free = -1;
        _highest += ahead;
        for (var i = 0; i < Few; i++)
        {
            if (_few[i] != 0 && _few[i] + ahead <= SizeBits)
                _few[i] += (ushort)ahead;
            else
                (_few[i], free) = (0, i);
        }
        if (free >= 0)
            _few[free] = DistanceOf(counter);
        return free >= 0;
    }

    private readonly Seen Widen()
    {
        var seen = new Seen();
        foreach (var distance in _few)
        {
            var counter = _highest + 1 - distance;
            seen.Words[Word(counter)] |= Bit(counter);
        }
        return seen;
    }

    private void MarkIn(Span<ulong> seen, ulong counter)
    {
        if (counter > _highest)
        {
            if (counter - _highest >= SizeBits)
            {
                seen.Clear();
            }
            else
            {
                Forget(seen, _highest + 1, counter);
            }
            _highest = counter;
        }
        seen[Word(counter)] |= Bit(counter);
    }

    // Word by word: a sender that speaks to thousands has gaps of hundreds.
    private static void Forget(Span<ulong> seen, ulong from, ulong until)
    {
        while (from < until)
        {
            var span = Math.Min(until - from, 64 - (from % 64));
            var bits = span == 64 ? ulong.MaxValue : ((1UL << (int)span) - 1) << (int)(from % 64);
            seen[Word(from)] &= ~bits;
            from += span;
        }
    }

    private static int Word(ulong counter) => (int)(counter % SizeBits / 64);

    private static ulong Bit(ulong counter) => 1UL << (int)(counter % 64);

    [System.Runtime.CompilerServices.InlineArray(Few)]
    private struct Distances
    {
        private ushort _first;
    }

    [System.Runtime.CompilerServices.InlineArray(SizeBits / 64)]
    private struct Bits
    {
        private ulong _first;
    }

    // An array would have its length fetched first, from another line of memory than the word that is meant.
    private sealed class Seen
    {
        private Bits _bits;

        public Span<ulong> Words => _bits;
    }
}
