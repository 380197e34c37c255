using Crux.Store;
using Crux.Store.Wire;
using Google.Protobuf;

namespace Crux.Operations.Info;

/// <summary>Chooses the keepers of group info, and checks their logs.</summary>
public static class InfoKeepers
{
    private static readonly TimeSpan PollPeriod = TimeSpan.FromMilliseconds(200),
        ShortestWait = TimeSpan.FromMinutes(1);

    public static async Task<Outcome<InfoStatusJson>> ChooseAsync(
        Session session,
        KeeperSelection selection,
        CancellationToken cancellationToken
    )
    {
        var (node, (added, removed, isAuto)) = (session.Node, selection);
        if (isAuto == added.Length + removed.Length > 0)
            throw new Failure(
                ExitCode.Usage,
                "Give --add NODE, --remove NODE or both, or only --auto. 'crux info status' shows the store nodes."
            );
        var (info, call) = (new Store.Wire.Info.InfoClient(node.Invoker), node.WithinElection(cancellationToken));
        var joining = await FindMembersAsync(node, added, cancellationToken);
        var revision = (await info.GetAsync(new() { Key = InfoLimits.ChosenKeepersKey }, call))
            .Items.FirstOrDefault()
            ?.Revision
            ?? 0;
        var before = await info.GetStatusAsync(new(), call);
        if (before.Etcd.Length > 0 || before.Problem.Length > 0)
            throw new Failure(
                ExitCode.Refused,
                before.Etcd.Length > 0
                    ? "The store is in etcd, so there are no store nodes. Change its members with etcdctl."
                    : before.Problem
            );
        await ReplaceGoneAsync(node, before.Chosen, cancellationToken);
        var (chosen, write) = (
            isAuto ? [] : Choose(before, joining, removed),
            new Write { Key = InfoLimits.ChosenKeepersKey }
        );
        if (!isAuto)
            write.Value = new Roster { Keepers = { chosen } }.ToByteString();
        if (
            !(
                await info.CommitAsync(
                    new()
                    {
                        Force = true,
                        Conditions =
                        {
                            new Condition { Key = write.Key, Revision = revision },
                        },
                        Writes = { write },
                    },
                    call
                )
            ).Succeeded
        )
            throw new Failure(
                ExitCode.No,
                "Nothing was changed, because another operator has just chosen store nodes. See 'crux info status'."
            );
        var after = await WaitAsync(
            session,
            status =>
                isAuto
                || chosen.Select(it => it.Node).ToHashSet().SetEquals(status.Keepers.Select(it => it.Keeper.Node)),
            cancellationToken
        )
            ?? throw new Failure(
                ExitCode.Timeout,
                "The choice is stored, but the store nodes don't match it yet. Is one of the chosen nodes down? See 'crux info status'."
            );
        var outcome = InfoStoreStatus.Describe(session, after);
        if (chosen.Count is 1 or 2 or 4 or 6)
            session.Warn(
                chosen.Count < 3
                    ? "With fewer than 3 store nodes, the loss of one stops the store."
                    : $"{chosen.Count} store nodes tolerate no more failures than {chosen.Count - 1}."
            );
        return outcome;
    }

    public static async Task<Outcome<InfoCheckJson>> CheckAsync(
        Session session,
        NoRequest _,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;
        var reply = await new Store.Wire.Info.InfoClient(node.Invoker).CheckAsync(
            new(),
            node.WithinElection(cancellationToken)
        );
        var logs = reply
            .Keepers.OrderBy(it => it.Keeper.Name, NaturalOrder.Instance)
            .Select(it =>
                it.Repaired.Length > 0
                    ? new InfoCheckJson.LogCheck(it.Keeper.Name, "repaired", it.Repaired)
                    : new(it.Keeper.Name, it.Answered ? "intact" : "unknown", null)
            )
            .ToList();
        return new(new(logs), logs.TrueForAll(it => it.State == "intact") ? ExitCode.Ok : ExitCode.No);
    }

    /// <summary>Polls the status until it satisfies <paramref name="isDone"/>; null if it does not in time.</summary>
    public static async Task<StoreStatus?> WaitAsync(
        Session session,
        Func<StoreStatus, bool> isDone,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;
        using var progress = session.StartProgress();
        for (
            var end = DateTime.UtcNow + (session.Timeout > ShortestWait ? session.Timeout : ShortestWait);
            DateTime.UtcNow < end;
            await Task.Delay(PollPeriod, cancellationToken)
        )
        {
            var status = await new Store.Wire.Info.InfoClient(node.Invoker).GetStatusAsync(
                new(),
                node.WithinElection(cancellationToken)
            );
            if (status.Problem.Length == 0 && !status.Keepers.Any(it => it.Keeper.Learner) && isDone(status))
                return status;
            progress.Show(
                $"Store nodes so far: {string.Join(", ", status.Keepers.Select(it => it.Keeper.Learner ? $"{it.Keeper.Name} (copying)" : it.Keeper.Name))}"
            );
        }
        return null;
    }

    // As the keepers' leader does, it takes a new node for the chosen one whose name it has.
    private static async Task ReplaceGoneAsync(
        NodeConnection node,
        IEnumerable<Keeper> chosen,
        CancellationToken cancellationToken
    )
    {
        var members = (await node.Operator.ListMembersAsync(new(), node.Within(cancellationToken))).Members;
        foreach (var keeper in chosen.Where(keeper => !members.Any(member => member.NodeId == keeper.Node)))
        {
            if (members.FirstOrDefault(member => member.Name == keeper.Name && !member.Unreachable) is { } successor)
                (keeper.Node, keeper.Address) = (successor.NodeId, successor.Address);
        }
    }

    private static List<Keeper> Choose(StoreStatus status, List<Keeper> joining, string[] removed)
    {
        var present =
            status.Chosen.Count > 0
                ? [.. status.Chosen]
                : status.Keepers.Select(it => it.Keeper).Where(it => !it.Learner).DistinctBy(it => it.Node).ToList();
        // By the roster, since a keeper that is removed is often no member any more.
        var leaving = removed.Select(word =>
            present.FindAll(it =>
                it.Name == word || Words.Hex(it.Node) == word || it.Address == word || Words.HostOf(it.Address) == word
            )
                is [var one]
                ? one
                : throw new Failure(
                    ExitCode.Refused,
                    $"'{word}' does not name one of the store nodes {string.Join(", ", present.Select(it => it.Name))}. Name one of them."
                )
        );
        var chosen = present.Except(leaving).UnionBy(joining, it => it.Node).ToList();
        return chosen.Count is > 0 and <= InfoLimits.MaxKeepers
            ? chosen
            : throw new Failure(
                ExitCode.Refused,
                $"The store needs 1 to {InfoLimits.MaxKeepers} store nodes, and this leaves {chosen.Count}. See 'crux info status' for the present ones."
            );
    }

    private static async Task<List<Keeper>> FindMembersAsync(
        NodeConnection node,
        string[] words,
        CancellationToken cancellationToken
    )
    {
        var ids = await NodeNames.FindLiveAsync(node, words, cancellationToken);
        var members = (await node.Operator.ListMembersAsync(new(), node.Within(cancellationToken))).Members;
        return
        [
            .. ids.Select(id =>
                members.FirstOrDefault(it => NodeId.Read(it.NodeId.Span) == id) is { } member
                    ? new Keeper
                    {
                        Node = member.NodeId,
                        Name = member.Name,
                        Address = member.Address,
                    }
                    : throw new Failure(ExitCode.Refused, $"Node {id} is not a member. See 'crux members'.")
            ),
        ];
    }
}
