namespace Crux.Machines.Flock.Membership;

/// <summary>Gathers <see cref="Arrivals"/> over the blocks of a message. A rumour has one or two in each of dozens, and they are announced for less together.</summary>
internal sealed class ArrivalList
{
    private const int Max = 2 * BlockId.Slots;

    private readonly NetAddress[] _addresses = new NetAddress[Max];
    private readonly ulong[] _salts = new ulong[Max];

    /// <summary>How many are in it; to lower it takes the last ones back.</summary>
    public int Count { get; set; }

    /// <summary>Whether another whole block might not fit.</summary>
    public bool IsFull => Count > Max - BlockId.Slots;

    public void Add(NetAddress address, ulong salt)
    {
        var count = Count++;
        _addresses[count] = address;
        _salts[count] = salt;
    }

    /// <summary>Those that were added since it had so many.</summary>
    public Arrivals From(int first) => new(_addresses.AsSpan(first, Count - first), _salts.AsSpan(first, Count - first));
}
