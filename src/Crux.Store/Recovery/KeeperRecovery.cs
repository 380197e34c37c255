using Crux.Contracts.Info;
using Crux.Store.Discovery;
using Crux.Store.Storage;
using Crux.Store.Wire;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Store.Recovery;

/// <summary>What works on the keepers without a majority: checking their logs, salvaging their keys, and replacing their store.</summary>
internal sealed class KeeperRecovery(InfoSession session, InfoFiles files, MonotonicClock clock)
{
    private static readonly TimeSpan InspectionLimit = TimeSpan.FromSeconds(20),
        AnnouncePeriod = TimeSpan.FromSeconds(2);

    public async Task<CheckReply> CheckAsync(CancellationToken cancellationToken) =>
        new()
        {
            Keepers =
            {
                from it in await InspectAllAsync(new InspectRequest { Verify = true }, cancellationToken)
                select new KeeperCheck
                {
                    Keeper = it.Keeper,
                    Answered = it.Reply is not null,
                    Repaired = it.Reply?.Problem ?? "",
                },
            },
        };

    /// <summary>All keys of the most advanced log that can be reached. The reply names its keeper as the leader.</summary>
    public async Task<Reply> SalvageAsync(CancellationToken cancellationToken)
    {
        var logs = await InspectAllAsync(new InspectRequest(), cancellationToken);
        var best = logs.Where(it => it.Reply?.Index > 0)
            .OrderBy(it => (it.Reply!.LogTerm, it.Reply.Index))
            .Select(it => it.Keeper)
            .LastOrDefault();
        if (
            best is null
            || await InspectAsync(best, new InspectRequest { Items = true }, cancellationToken) is not { } reply
        )
            throw new GroupInfoException(
                InfoFault.Unavailable,
                "No store node with a log answered. Start one, or restore an earlier backup. See 'crux info status'."
            );
        reply.Leader = best;
        return reply;
    }

    /// <summary>Writes the log of a new store whose only keeper is this node, and returns its birth record. The other keepers are then added as usual.</summary>
    public Birth CreateStore(RestoreOrder order, ByteString document, IReadOnlyList<Item> items)
    {
        var self = session.AsKeeper((ulong)Random.Shared.NextInt64(1, long.MaxValue));
        var birth = new Birth
        {
            Store = order.Store,
            Generation = order.Generation,
            Order = document,
            Roster = new() { Keepers = { self } },
            Former = { session.Births.Roster?.Keepers ?? [] },
        };
        var image = new StateImage { Revision = Generations.FirstRevisionOf(order.Generation), Items = { items } };
        try
        {
            LogStore.Create(
                files.LogOf(birth),
                self.Replica,
                new Snapshot
                {
                    Index = 1,
                    Term = 1,
                    Roster = birth.Roster,
                    Data = image.ToByteString(),
                }
            );
            return birth;
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            throw new GroupInfoException(
                InfoFault.Refused,
                $"Nothing was restored: {problem.Message.TrimEnd('.')}. Free space on this node, or ask another."
            );
        }
    }

    /// <summary>While this node leads, tells each keeper of the replaced store once. Those that still have a leader would never ask.</summary>
    public async Task AnnounceAsync()
    {
        var untold = session
            .Births.Birth?.Former.Where(keeper => InfoPeers.IdOf(keeper) != session.Peers.View.Self)
            .ToList()
            ?? [];
        for (; untold.Count > 0; await Task.Delay(AnnouncePeriod, clock.Time, session.Ended))
        {
            if (session.Keeper.View.Status is not null)
                untold = await TellAsync(untold, session.Ended);
        }
        await Task.Delay(Timeout.InfiniteTimeSpan, session.Ended);
    }

    /// <summary>Shows this store to some nodes, and returns those that have not taken it.</summary>
    public async Task<List<Keeper>> TellAsync(IEnumerable<Keeper> keepers, CancellationToken cancellationToken)
    {
        var untold = await Task.WhenAll(
            keepers.Select(async keeper =>
            {
                try
                {
                    return
                        InfoPeers.IdOf(keeper) == session.Peers.View.Self
                        || (
                            session.Peers.Find(keeper) is { } member
                            && (await session.Peers.LocateAsync(member, cancellationToken)).Birth?.Store
                                == session.Births.Birth?.Store
                        )
                        ? null
                        : keeper;
                }
                catch (RpcException)
                {
                    return keeper;
                }
            })
        );
        return [.. untold.OfType<Keeper>()];
    }

    private async Task<(Keeper Keeper, Reply? Reply)[]> InspectAllAsync(
        InspectRequest inspection,
        CancellationToken cancellationToken
    )
    {
        // A node that is no keeper may have an old roster.
        await session.Locator.SearchAsync(cancellationToken);
        var roster = session.Births.Roster
            ?? throw new GroupInfoException(InfoFault.Unavailable, session.Absence ?? InfoWarnings.NotFound);
        return await Task.WhenAll(
            roster.Keepers.Select(async keeper => (keeper, await InspectAsync(keeper, inspection, cancellationToken)))
        );
    }

    private async Task<Reply?> InspectAsync(
        Keeper keeper,
        InspectRequest inspection,
        CancellationToken cancellationToken
    )
    {
        if (session.Peers.Find(keeper) is not { } member)
            return null;
        var request = new Request
        {
            Flock = session.Peers.Flock,
            Store = session.Births.Birth!.Store,
            Inspect = inspection,
        };
        try
        {
            var reply = await (
                member.Id == session.Peers.View.Self
                    ? session.AskAsync(request, cancellationToken).WaitAsync(InspectionLimit, cancellationToken)
                    : session.Peers.AskAsync(member, request, InspectionLimit, cancellationToken)
            );
            return reply.Code == ReplyCode.Ok ? reply : null;
        }
        catch (Exception problem) when (problem is RpcException or TimeoutException)
        {
            return null;
        }
    }
}
