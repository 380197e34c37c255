namespace Crux.Services;

/// <summary>
/// Spreads over time what all nodes of a flock would do in the same moment, such as connecting to a new leader.
/// The times grow with the flock. With a few dozen nodes they are too short to notice.
/// </summary>
public static class Stagger
{
    /// <summary>From this size on, a flock saves work for its leader at the price of some time or memory.</summary>
    public const int LargeFlock = 100;

    /// <summary>About the time in which a node with two cores accepts one connection and its first reports.</summary>
    public static readonly TimeSpan PerMember = TimeSpan.FromMilliseconds(3);

    /// <summary>For the first leader that a daemon sees. It is shorter, because this daemon may be the only one that has started.</summary>
    public static readonly TimeSpan FirstPerMember = TimeSpan.FromMilliseconds(1);

    /// <summary>About the time in which it takes a dean's first report, on a connection that is open already.</summary>
    private static readonly TimeSpan ConnectedPerMember = TimeSpan.FromMilliseconds(0.3);

    /// <summary>The time in which one node can accept a connection from every member.</summary>
    public static TimeSpan SpreadOf(GroupSnapshot view) => PerMember * view.Size;

    /// <summary>
    /// How long this node waits before it calls a new leader. All of a node's streams get the same time, since they share a connection.
    /// </summary>
    public static TimeSpan TurnOf(GroupSnapshot view, bool isFirstLeader) =>
        (isFirstLeader ? FirstPerMember : PerMember) * PlaceOf(view);

    /// <summary>The same for a dean that needs no handshake. It goes before the node's other streams, since proctor waits for all deans.</summary>
    public static TimeSpan ConnectedTurnOf(GroupSnapshot view) => ConnectedPerMember * PlaceOf(view);

    /// <summary>How long a dean may keep its news while some of its instances are still starting.</summary>
    public static TimeSpan GatherTimeOf(GroupSnapshot view) =>
        view.Size < LargeFlock ? TimeSpan.Zero : TimeSpan.FromMilliseconds(Math.Min(2 * view.Size, 2_000));

    /// <summary>A further wait before a failed call is repeated, for a failure that all nodes may have seen at once.</summary>
    public static TimeSpan RetryDelayOf(GroupSnapshot view) =>
        IsCentral(view) ? TimeSpan.Zero : FirstPerMember * view.Size * Random.Shared.NextDouble();

    /// <summary>A wait before a new connection to a server that every node calls. It doubles with each failure in a row, four times.</summary>
    /// <remarks>A server that is busy with handshakes finishes none in time, and would never recover under prompt retries.</remarks>
    public static TimeSpan BackoffOf(GroupSnapshot view, int failures) =>
        IsCentral(view) ? TimeSpan.Zero : SpreadOf(view) * (1 << Math.Min(failures, 4)) * Random.Shared.NextDouble();

    /// <summary>Whether this node is one of the few that the others wait for. Those never wait for a turn.</summary>
    public static bool IsCentral(GroupSnapshot view) => view.Leader == view.Self || view.Voters.Contains(view.Self);

    // Ids are hashes, so this is uniform, and another order for each leader.
    private static double PlaceOf(GroupSnapshot view) =>
        IsCentral(view) ? 0 : view.Size * ((view.Self.Low ^ (view.Leader?.High ?? 0)) / (double)ulong.MaxValue);
}
