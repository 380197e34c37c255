namespace Crux.Machines.Registry;

/// <summary>
/// Notices a steward that no other node reaches, though others are alive. The election goes by datagrams, and knows nothing of a closed TCP port.
/// </summary>
/// <remarks>One stream of another node is enough: a steward that is merely slow with thousands must not make way for one that begins anew.</remarks>
/// <param name="limit">How long that may last.</param>
internal sealed class Isolation(TimeSpan limit)
{
    /// <summary>When it will have lasted too long; never while it is reached, or alone.</summary>
    public Instant Due { get; private set; } = Instant.Never;

    /// <summary>Tells how it stands now.</summary>
    public void See(Instant now, bool isIsolated) => Due = isIsolated ? Instant.Min(Due, now + limit) : Instant.Never;

    /// <summary>Another node has come.</summary>
    public void End() => Due = Instant.Never;

    /// <summary>True once for each time that it has lasted so long.</summary>
    public bool TakeDue(Instant now)
    {
        if (now < Due)
            return false;
        Due = now + limit;
        return true;
    }
}
