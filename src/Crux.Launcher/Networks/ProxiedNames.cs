using Crux.Contracts.Instances;

namespace Crux.Launcher.Networks;

/// <summary>
/// The private networks that a daemon or a launcher of the release before has a part in. Their addresses mean nothing to other nodes,
/// and their names are loopback addresses on which the gateway listens. They keep that until their instances are replaced.
/// </summary>
public static class ProxiedNames
{
    /// <summary>Holds one address for each name.</summary>
    public static InstanceRange Names { get; } = new(Ipv4.Parse("127.77.0.0"), 22);

    /// <summary>Where their own addresses come from, unless the node has a setting.</summary>
    public static InstanceRange Addresses { get; } = new(Ipv4.Parse("10.207.0.0"), 20);

    /// <param name="owner">The instance for which the network was made.</param>
    public static bool ApplyTo(InstanceSpec owner) => owner.Address.Length == 0;

    /// <summary>The addresses to try for a new one, in random order.</summary>
    /// <exception cref="InstanceRefusedException">The machine can't use the range.</exception>
    internal static IEnumerable<uint> ListAddresses(InstanceRange range) =>
        range.FindConflict(InstanceRange.ReadRoutes()) is { } conflict
            ? throw new InstanceRefusedException(conflict)
            : Enumerable.Sequence(range.First + 1, range.First + range.Size - 2, 1u).Shuffle();
}
