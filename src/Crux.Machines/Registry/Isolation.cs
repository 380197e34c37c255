namespace Crux.Machines.Registry;

/// <summary>
/// Notices a steward that no other node reaches, though others are alive. The election goes by datagrams, and knows nothing of a closed TCP port.
/// </summary>
/// <remarks>One stream of another node is enough: a steward that is merely slow with thousands must not make way for one that begins anew.</remarks>
/// <param name="limit">How long that may last while its own node's reeve gets through.</param>
internal sealed class Isolation(TimeSpan limit)
{
    /// <summary>So many times longer where not even that one does: machines that are starved of their processors finish no handshake for half a minute, whoever leads.</summary>
    public const int LimitsOfDoubt = 6;

    private Instant _since = Instant.Never;
    private Instant _ownSince = Instant.Never;

    /// <summary>When it will have lasted too long; never while it is reached, or alone.</summary>
    public Instant Due => Instant.Min(Instant.Max(_since, _ownSince) + limit, _since + (limit * LimitsOfDoubt));

    /// <summary>Tells how it stands now.</summary>
    public void See(Instant now, bool isIsolated, bool hasOwnReeve) =>
        (_since, _ownSince) = (isIsolated ? Instant.Min(_since, now) : Instant.Never, hasOwnReeve ? Instant.Min(_ownSince, now) : Instant.Never);

    /// <summary>True once for each time that it has lasted so long.</summary>
    public bool TakeDue(Instant now)
    {
        if (now < Due)
            return false;
        _since = now;
        return true;
    }
}
