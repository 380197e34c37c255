namespace Crux.Machines.Flock.Keys;

/// <summary>A ration in lots, by a keyed hash of the source: one source empties one lot, and there is no table to fill.</summary>
/// <param name="count">Of lots; 8 bytes each.</param>
/// <param name="secret">A number that no sender knows.</param>
internal sealed class SourceLots(int count, ulong secret)
{
    /// <summary>What one lot gives: at once, and a second.</summary>
    public const int Burst = 16, PerSecond = 16;

    private static readonly TimeSpan Each = TimeSpan.FromSeconds(1) / PerSecond;

    // The generic cell rate algorithm (ITU-T I.371).
    private readonly Instant[] _fullAt = new Instant[count];

    public bool TryTake(Instant now, NetAddress source)
    {
        ref var fullAt = ref _fullAt[Mix.Two(secret, Mix.Of(source)) % (ulong)_fullAt.Length];
        var then = Instant.Max(fullAt, now) + Each;
        if (then - now > Burst * Each)
            return false;
        fullAt = then;
        return true;
    }
}
