using Crux.Store;
using Crux.Store.Wire;

namespace Crux.Operations.Info;

/// <summary>Describes the store of group info and its keepers.</summary>
public static class InfoStoreStatus
{
    public static async Task<Outcome<InfoStatusJson>> GetAsync(
        Session session,
        NoRequest _,
        CancellationToken cancellationToken
    )
    {
        var (info, call) = (
            new Store.Wire.Info.InfoClient(session.Node.Invoker),
            session.Node.Within(cancellationToken)
        );
        return Describe(session, await info.GetStatusAsync(new StatusRequest(), call));
    }

    public static Outcome<InfoStatusJson> Describe(Session session, StoreStatus reply)
    {
        var etcd = reply.Etcd.Length > 0 ? reply.Etcd : null;
        var isUp = reply.Problem.Length == 0;
        long? Known(long figure) => isUp ? figure : null;
        var keepers = reply
            .Keepers.OrderBy(it => it.Keeper.Name, NaturalOrder.Instance)
            .Select(it => new InfoKeeperJson(
                it.Keeper.Name,
                Words.Hex(it.Keeper.Node),
                it.Keeper.Address,
                it.Keeper.Rack,
                it.Leads ? "leader"
                    : it.Keeper.Learner ? "learner"
                    : "voter",
                isUp ? StateOf(it) : "unknown",
                Known(it.Behind),
                isUp ? it.SilentMs / 1000.0 : null,
                KeeperHealth.Describe(it)
            ))
            .ToList();
        var status = new InfoStatusJson(
            isUp,
            Words.Hex(reply.Store),
            keepers.Find(it => it.Role == "leader")?.Name,
            etcd is null ? Known(reply.Term) : null,
            Known(reply.Revision),
            etcd is null ? Known(reply.OldestRevision) : null,
            Known(reply.Keys),
            Known(reply.SizeBytes),
            keepers,
            [.. reply.Chosen.Select(it => it.Name).Order(NaturalOrder.Instance)],
            etcd
        );

        foreach (var warning in reply.Warnings.Prepend(reply.Problem))
            session.Warn(
                warning
                    .Replace(", then see 'crux info status'", "", StringComparison.Ordinal)
                    .Replace(" See 'crux info status'.", "", StringComparison.Ordinal)
            );
        return new(status, isUp ? ExitCode.Ok : ExitCode.No);
    }

    private static string StateOf(KeeperStatus keeper) =>
        KeeperHealth.FaultOf(keeper) switch
        {
            KeeperFault.Lost => "lost",
            KeeperFault.Disk => "disk",
            KeeperFault.Silent => "away",
            KeeperFault.Stalled => "stalled",
            _ => "up",
        };
}
