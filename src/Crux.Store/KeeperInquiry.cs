using Crux.Services.Operator;
using Crux.Store.Discovery;
using Crux.Store.Wire;

namespace Crux.Store;

/// <summary>Finds keepers that are missing before the flock's view or this node's copy of the roster shows it.</summary>
internal static class KeeperInquiry
{
    /// <summary>The leader may be the missing keeper. After this time the roster that this node remembers is used.</summary>
    private static readonly TimeSpan LeaderLimit = TimeSpan.FromMilliseconds(750);

    public static async Task<IReadOnlyList<Finding>> RunAsync(
        GroupInfoSystem system,
        IOrderDesk flock,
        CancellationToken cancellationToken
    )
    {
        if (system.Session is not { Births.Roster: not null } session || NamesMissing(session))
            return [];
        var keepers = await AskLeaderAsync(system, cancellationToken) ?? session.Describe().Keepers;
        var voters = keepers.Where(it => !it.Keeper.Learner).ToList();
        var answers = await Task.WhenAll(
            voters.Select(async it =>
                !it.Lost && await AnswersAsync(it.Keeper, session.Peers, flock, cancellationToken)
            )
        );
        var missing = voters.Where((_, index) => !answers[index]).Select(it => it.Keeper.Name).ToList();
        return missing.Count == 0
            ? []
            :
            [
                new(
                    "info-keeper-away",
                    true,
                    $"The store is missing {missing.Count} of its {voters.Count} store nodes: {string.Join(", ", missing)}.",
                    "Stop no other node until that is over. See 'crux info status'."
                ),
            ];
    }

    private static bool NamesMissing(InfoSession session) =>
        session.Warnings.Any(it => it.Code is "info-keeper-away" or "info-no-majority");

    private static async Task<bool> AnswersAsync(
        Keeper keeper,
        InfoPeers peers,
        IOrderDesk flock,
        CancellationToken cancellationToken
    )
    {
        if (InfoPeers.IdOf(keeper) == peers.View.Self)
            return true;
        if (peers.IsAway(keeper))
            return false;
        return peers.Find(keeper) is { } member
            ? await flock.PingAsync(member.Address, cancellationToken)
            : NetAddress.TryParse(keeper.Address, out var address) && await flock.PingAsync(address, cancellationToken);
    }

    private static async Task<IEnumerable<KeeperStatus>?> AskLeaderAsync(
        GroupInfoSystem system,
        CancellationToken cancellationToken
    )
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(LeaderLimit);
        try
        {
            return (await system.AskAsync(new Request { Status = new() }, limit.Token)).Status.Keepers;
        }
        catch (Exception problem) when (problem is Grpc.Core.RpcException or OperationCanceledException)
        {
            return null;
        }
    }
}
