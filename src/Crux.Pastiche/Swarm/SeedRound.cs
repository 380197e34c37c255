namespace Crux.Pastiche.Swarm;

/// <summary>A seed suggests each piece to one neighbour, so that it sends no piece twice before all are out.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class SeedRound(int count)
{
    private long _next = -1;

    /// <summary>Null once every piece has been suggested.</summary>
    public int? Suggest() => Interlocked.Increment(ref _next) is var piece && piece < count ? (int)piece : null;
}
