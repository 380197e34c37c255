using Crux.Listening;

namespace Crux.Node;

/// <summary>How many connections a node takes at its socket and at its port. Both live on the descriptors of one process, and a flood at one must not close the other.</summary>
internal readonly record struct NodePlaces(int Local, int Peers)
{
    /// <summary>At the socket: what a machine full of processes has, four times.</summary>
    private const int MaxLocal = 4_096;

    /// <summary>At the port: one from each node of a large flock, and room for those that are being replaced.</summary>
    private const int MaxPeers = 20_000;

    /// <summary>Of a process that may open so many files; null for as many as it likes.</summary>
    public static NodePlaces Within(long? fileLimit)
    {
        var all = ConnectionPlaces.Within(fileLimit, MaxLocal + MaxPeers).Count;
        var local = Math.Min(MaxLocal, all / 2);
        return new(local, all - local);
    }
}
