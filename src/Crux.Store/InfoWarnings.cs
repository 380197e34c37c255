using Crux.Store.Discovery;
using Crux.Store.Wire;

namespace Crux.Store;

/// <summary>What <c>crux status</c> says about group info.</summary>
internal static class InfoWarnings
{
    public const string NotFound =
        "The flock is sealed, but this node has not found its store yet. Try again, or see 'crux status'.";

    public static IEnumerable<(string Code, string Text)> OfSize(long bytes) =>
        bytes < InfoLimits.WarnAtBytes
            ? []
            :
            [
                (
                    "info-size",
                    $"The store holds {bytes >> 20} MiB. Its limit is {InfoLimits.MaxStoreBytes >> 20} MiB, and {InfoLimits.MaxStoreBytesForApps >> 20} MiB for writes by applications. "
                        + "Find what to delete with 'crux info list'."
                ),
            ];

    public static IEnumerable<(string Code, string Text)> Of(
        InfoSession session,
        Func<ulong, bool> isLost,
        string? vetoedBy,
        Instant now,
        Instant startedAt,
        TimeSpan grace
    )
    {
        var (births, own) = (session.Births, session.Keeper.View);
        if (own.Problem is not null)
            yield return ("info-disk", own.Problem);
        if (births.WriteProblem is { } problem)
            yield return (
                "info-disk",
                $"The store can't write {births.Path}: {problem.TrimEnd('.')}. Free space or repair the disk, then see 'crux info status'."
            );
        foreach (var log in session.FormerLogs.Where(File.Exists))
            yield return (
                "info-former",
                $"This node kept the store for a flock with another uuid, and those keys were not carried over. See 'crux info list', add what is missing, then delete {log}."
            );
        if (births.HasSeenConflict)
            yield return (
                "info-conflict",
                "Another node of this flock uses a different store, and the two don't mix. Compare 'crux info status' on the nodes."
            );
        foreach (var size in OfSize(own.SizeBytes))
            yield return size;
        if (births.IsInEtcd)
            yield return ("info-unavailable", session.Absence!);
        else if (vetoedBy is not null && births.Birth is null)
            yield return (
                "info-unavailable",
                $"The store is not created, because node {vetoedBy} has files of an earlier one and no readable birth record. Start the other nodes, then see 'crux info status'."
            );
        if (now - startedAt < grace)
            yield break;
        if (births.Roster is not { } roster)
        {
            if (vetoedBy is null && !births.IsInEtcd)
                yield return (
                    "info-unavailable",
                    "The store is not available yet. It needs a flock leader, and this version of fulcrum on that leader and on most voters. See 'crux leader'."
                );
            yield break;
        }
        bool IsSilent(Keeper keeper) =>
            own.Status?.Keepers.Any(it => it.Keeper.Replica == keeper.Replica && it.SilentMs > grace.TotalMilliseconds)
            == true;
        bool IsWiped(Keeper keeper) =>
            InfoPeers.IdOf(keeper) == session.Peers.View.Self ? own.Replica != keeper.Replica : isLost(keeper.Replica);
        var voters = roster.Keepers.Where(keeper => !keeper.Learner).ToList();
        var away = voters.FindAll(keeper => session.Peers.IsAway(keeper) || IsSilent(keeper) || IsWiped(keeper));
        var names = string.Join(
            ", ",
            away.Select(keeper => IsWiped(keeper) ? $"{keeper.Name} (no usable log)" : keeper.Name)
        );
        if (own.Leader is null && 2 * away.Count >= voters.Count)
            yield return (
                "info-no-majority",
                $"The store has no majority, so it can't be read or written. Missing store nodes, of {voters.Count}: {names}. Bring them back, or if they are lost, see 'crux info restore --help'."
            );
        else if (away.Count > 0)
            yield return (
                "info-keeper-away",
                $"The store is missing {away.Count} of its {voters.Count} store nodes: {names}. Another node takes over if one is free. See 'crux info status'."
            );
        else if (
            own.Leader is null
            && voters.Exists(keeper => keeper.Replica == own.Replica)
            && now - own.LedAt > grace
        )
            yield return (
                "info-unavailable",
                "This store node reaches no leader and no majority. See 'crux info status' and 'crux doctor'."
            );
    }
}
