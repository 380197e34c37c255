namespace Crux.Machines.Flock;

/// <summary>An address from which datagrams came that could not be used.</summary>
/// <param name="From">The address. Whoever can forge a source can put any here.</param>
/// <param name="Count">How many.</param>
/// <param name="Why">Why the last one could not.</param>
/// <param name="LastAt">When it came.</param>
public readonly record struct UnreadSource(NetAddress From, long Count, RejectReason Why, Instant LastAt)
{
    /// <summary>Whether the last one was of a foreign flock that has named itself, from this address or another: the secret is the same.</summary>
    public bool IsNamed { get; init; }

    /// <summary>Of the last one, where that was <see cref="RejectReason.ForeignFlock"/>.</summary>
    internal ushort? FlockTag { get; init; }
}
