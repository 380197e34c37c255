using Crux.Store.Wire;

namespace Crux.Store;

/// <summary>Lets other systems ask which nodes group info depends on.</summary>
public static class KeeperQuery
{
    /// <summary>How many keepers this node last heard of; 0 without a store, or with etcd.</summary>
    public static int CountKnown(IGroupInfo? info) =>
        (info as GroupInfoSystem)?.Session?.Births.Roster?.Keepers.Count(keeper => !keeper.Learner) ?? 0;

    /// <summary>The keepers, as their leader sees them now.</summary>
    /// <exception cref="GroupInfoException">They have no leader.</exception>
    public static async Task<IReadOnlyList<KeeperStatus>> ListAsync(
        IGroupInfo info,
        CancellationToken cancellationToken
    ) =>
        info is GroupInfoSystem system
            ? (await system.AskAsync(new Request { Status = new StatusRequest() }, cancellationToken)).Status.Keepers
            : [];
}
