namespace Crux.Machines.Flock.Keys;

/// <summary>
/// How many keys may be derived for frames that are not authenticated yet; one costs some 5 us. Forged frames use the rations up as real
/// ones do, so while they come, members have a reserve, and all others a smaller one (ADR 0079).
/// </summary>
/// <param name="isMember">Whether the view has a record of a boot at an address, be it of its eviction.</param>
/// <param name="secret">A number that no sender knows.</param>
internal sealed class DerivationRations(Func<NetAddress, ulong, bool> isMember, ulong secret)
{
    /// <summary>For unknown salts: at once, and a second.</summary>
    public const int UnknownBurst = 1_024, UnknownPerSecond = 2_000;

    /// <summary>For known senders that seal with another key than before: at once, and a second.</summary>
    public const int RenewalBurst = 4_096, RenewalsPerSecond = 4_000;

    /// <summary>More keys derived in vain than these, at once and a second, are a flood. Fewer leave three quarters of a ration.</summary>
    public const int WasteBurst = UnknownBurst / 4, WastePerSecond = UnknownPerSecond / 4;

    /// <summary>The reserve is in so many lots, by address: who forges a member's as its source empties one of them.</summary>
    public const int Lots = 256;

    /// <summary>That of newcomers is by machine, whatever the port: the forger's is one of them.</summary>
    public const int NewcomerLots = 64;

    /// <summary>How long the reserve stays open after a flood: until the rations are full again.</summary>
    public static readonly TimeSpan Aftermath = TimeSpan.FromSeconds(1);

    private readonly TokenBucket _unknown = new(UnknownBurst, UnknownPerSecond);
    private readonly TokenBucket _renewals = new(RenewalBurst, RenewalsPerSecond);
    private readonly TokenBucket _waste = new(WasteBurst, WastePerSecond);
    private readonly SourceLots _reserve = new(Lots, secret);
    private readonly SourceLots _newcomers = new(NewcomerLots, secret);
    private Instant? _floodedAt;

    /// <summary>Whether one more may be derived.</summary>
    public bool TryTake(Instant now, NetAddress from, ulong salt, bool isKnown) =>
        (isKnown ? _renewals : _unknown).TryTake(now)
        || (now - _floodedAt < Aftermath && (isMember(from, salt) ? _reserve.TryTake(now, from) : _newcomers.TryTake(now, from.WithPort(0))));

    /// <summary>A key that was derived did not open its frame.</summary>
    public void NoteWaste(Instant now)
    {
        if (!_waste.TryTake(now))
            _floodedAt = now;
    }
}
