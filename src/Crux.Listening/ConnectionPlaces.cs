namespace Crux.Listening;

/// <summary>How many connections the ports that share this may have open at once. A .NET process that has no descriptor left for a new thread dies.</summary>
/// <remarks>Thread-safe.</remarks>
public sealed class ConnectionPlaces(int count)
{
    /// <summary>Descriptors that are left to the rest of the process, or a quarter of all if that is more. The runtime alone has some two hundred open.</summary>
    private const int SparedDescriptors = 512;

    /// <summary>Places where even that many can't be spared.</summary>
    private const int Fewest = 64;

    /// <summary>How many there are, taken or not.</summary>
    public int Count => count;

    // Never disposed: a connection that was aborted gives its place back after its listener has gone.
    internal SemaphoreSlim Free { get; } = new(count);

    /// <summary>The places of a process that may open so many files, null for as many as it likes; and no more than <paramref name="most"/>.</summary>
    public static ConnectionPlaces Within(long? fileLimit, int most = int.MaxValue) =>
        new(fileLimit is { } limit ? (int)Math.Clamp(limit - Math.Max(SparedDescriptors, limit / 4), Fewest, most) : most);
}
