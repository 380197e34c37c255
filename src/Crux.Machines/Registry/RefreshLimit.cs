namespace Crux.Machines.Registry;

/// <summary>
/// Limits how often a reeve with a very large cache asks the steward for all of it again. A voter's cache is the whole registry,
/// and it would ask once for each node of a rack that returns.
/// </summary>
internal sealed class RefreshLimit
{
    private const int MinEntries = 10_000;

    private static readonly TimeSpan GapPerEntry = TimeSpan.FromMicroseconds(300);

    private Instant _notBefore = Instant.Zero;

    /// <summary>When a question that was put off may be asked; never if there is none.</summary>
    public Instant Due { get; private set; } = Instant.Never;

    /// <summary>Whether the question may be asked now. If not, it becomes <see cref="Due"/>.</summary>
    public bool TryAsk(Instant now, int entries)
    {
        var mayAsk = now >= _notBefore;
        Due = mayAsk ? Instant.Never : _notBefore;
        if (mayAsk && entries >= MinEntries)
            _notBefore = now + (GapPerEntry * entries);
        return mayAsk;
    }

    /// <summary>A new stream brings everything anyway.</summary>
    public void Cancel() => Due = Instant.Never;
}
