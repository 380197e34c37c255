namespace Crux.Machines.Flock.Detection;

/// <summary>The last so many of something, numbered as they came: a ring buffer that grows as far as it is needed.</summary>
/// <remarks>A field of who has it.</remarks>
internal struct Latest<T>()
{
    private const int LeastRoom = 8;

    private T[] _ring = [];

    // The ring's length, a power of two.
    private int _room;

    /// <summary>The number of the oldest that is held.</summary>
    public long First { get; private set; }

    /// <summary>The number that the next one gets.</summary>
    public long Next { get; private set; }

    public readonly bool IsEmpty => First == Next;

    public readonly T this[long number] => _ring[PlaceOf(number)];

    /// <summary>Adds some; beyond <paramref name="most"/>, a power of two from 8 on, the oldest go.</summary>
    public void Add(ReadOnlySpan<T> items, int most)
    {
        while (Next - First + items.Length > _room && _room < most)
            Grow();
        while (!items.IsEmpty)
        {
            var room = _ring.AsSpan(PlaceOf(Next));
            var count = Math.Min(items.Length, room.Length);
            items[..count].CopyTo(room);
            items = items[count..];
            Next += count;
        }
        ForgetBefore(Next - most);
    }

    /// <summary>Lets go of those with a lower number, which is <see cref="Next"/> at most.</summary>
    public void ForgetBefore(long number) => First = Math.Max(First, number);

    private readonly int PlaceOf(long number) => (int)number & (_room - 1);

    private void Grow()
    {
        var wider = new T[Math.Max(LeastRoom, 2 * _room)];
        for (var number = First; number < Next; number++)
            wider[number % wider.Length] = this[number];
        (_ring, _room) = (wider, wider.Length);
    }
}
