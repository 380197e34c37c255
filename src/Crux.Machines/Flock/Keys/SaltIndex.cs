using System.Numerics;

namespace Crux.Machines.Flock.Keys;

/// <summary>
/// Senders by salt, with open addressing and linear probing (Knuth, TAOCP 6.4, algorithms L and R). Every datagram is looked up here: that
/// takes one line of memory, known from the salt alone, where a dictionary takes three, each after the other.
/// </summary>
/// <param name="secret">Mixed into every place, lest somebody chooses salts that all fall on one.</param>
internal sealed class SaltIndex(ulong secret)
{
    private const int LeastRoom = 16;

    private (ulong Salt, Sender? Sender)[] _places = new (ulong, Sender?)[LeastRoom];
    private int _mask = LeastRoom - 1;

    public int Count { get; private set; }

    /// <summary>In an order that means nothing.</summary>
    public IEnumerable<Sender> All => _places.Where(static place => place.Sender is not null).Select(static place => place.Sender!);

    public Sender? Find(ulong salt) => _places[PlaceOf(salt)].Sender;

    /// <summary>Adds one whose salt is not here.</summary>
    public void Add(Sender sender)
    {
        if (4 * ++Count > 3 * _mask)
            Resize();
        _places[PlaceOf(sender.Salt)] = (sender.Salt, sender);
    }

    /// <summary>Removes one that is here.</summary>
    public void Remove(Sender sender)
    {
        var hole = PlaceOf(sender.Salt);
        // Whoever went past the hole in search of a place would not be found any more.
        for (var next = (hole + 1) & _mask; _places[next].Sender is not null; next = (next + 1) & _mask)
        {
            if (((next - HomeOf(_places[next].Salt)) & _mask) >= ((next - hole) & _mask))
                (_places[hole], hole) = (_places[next], next);
        }
        _places[hole] = default;
        if (8 * --Count < _mask && _mask >= LeastRoom)
            Resize();
    }

    public void Clear() => (_places, _mask, Count) = (new (ulong, Sender?)[LeastRoom], LeastRoom - 1, 0);

    private int HomeOf(ulong salt) => (int)Mix.One(salt ^ secret) & _mask;

    // Where it is, or would go.
    private int PlaceOf(ulong salt)
    {
        var place = HomeOf(salt);
        while (_places[place].Sender is not null && _places[place].Salt != salt)
            place = (place + 1) & _mask;
        return place;
    }

    private void Resize()
    {
        var before = _places;
        _places = new (ulong, Sender?)[Math.Max(LeastRoom, BitOperations.RoundUpToPowerOf2(2 * (uint)Count))];
        _mask = _places.Length - 1;
        foreach (var place in before)
        {
            if (place.Sender is not null)
                _places[PlaceOf(place.Salt)] = place;
        }
    }
}
