namespace Crux.Machines.Flock.Membership;

/// <summary>
/// Members that come into a view together: reachable, in their first life, and at addresses of which nothing was held. That is
/// what nine in ten changes of a view are.
/// </summary>
public readonly ref struct Arrivals
{
    internal Arrivals(ReadOnlySpan<NetAddress> addresses, ReadOnlySpan<ulong> salts)
    {
        Addresses = addresses;
        Salts = salts;
    }

    /// <summary>How many they are; a witness hears of one at least.</summary>
    public int Count => Addresses.Length;

    /// <summary>Where they live, in the order in which they came.</summary>
    public ReadOnlySpan<NetAddress> Addresses { get; }

    internal ReadOnlySpan<ulong> Salts { get; }

    /// <summary>The coming of one of them, as any other change is told.</summary>
    public LifeChange ChangeOf(int index) => new(Addresses[index], MemberRecord.FirstLife, Salts[index], IsLive: true, IsEvicted: false, null, 0);

    internal MemberRecord RecordOf(int index) => new(Addresses[index], MemberRecord.FirstLife, RecordStatus.Alive, Salts[index]);
}
