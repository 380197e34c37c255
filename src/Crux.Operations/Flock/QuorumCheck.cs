using Crux.Protos;
using Crux.Store;
using Crux.Store.Wire;
using Grpc.Core;

namespace Crux.Operations.Flock;

/// <summary>Whether the voters and the keepers of group info keep their majorities without a node, and no data or service needs it.</summary>
public static class QuorumCheck
{
    public static async Task<Outcome<SafeToStopJson>> CheckAsync(
        Session session,
        SafeToStopRequest request,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;
        var id = (await NodeNames.FindLiveAsync(node, [request.Node], cancellationToken))[0];
        var call = node.Within(cancellationToken);
        var members = (await node.Operator.ListMembersAsync(new ListMembersRequest(), call)).Members;
        var status = await node.Operator.GetStatusAsync(new GetStatusRequest(), call);
        var target = members.FirstOrDefault(member => NodeId.Read(member.NodeId.Span) == id);
        var voters = status.VoterDetails.Select(voter => SeatOf(voter, members));
        string?[] verdicts =
            status.LeaderFenced && status.Voters.Count > 0
                ? await Task.WhenAll(
                    status.Voters.Count < status.VotersWanted
                        ? Task.FromResult<string?>(
                            $"The flock has only {status.Voters.Count} of its {status.VotersWanted} voters: wait until it has all."
                        )
                        : JudgeAsync(node, "voters", [.. voters], target, call),
                    // A flock that is not sealed has no store.
                    status.SealedAs.IsEmpty
                        ? Task.FromResult<string?>(null)
                        : JudgeKeepersAsync(node, members, target, call)
                )
                : ["No leader is elected, so the voters are not known. See 'crux doctor'."];
        if (Array.TrueForAll(verdicts, verdict => verdict is null) && !status.SealedAs.IsEmpty)
            verdicts = [await SoleCopies.JudgeAsync(session, id, cancellationToken)];
        if (verdicts is [null] && target is not null && !request.AllowsStop)
            verdicts = [await TiedServices.JudgeAsync(session, target.Name, cancellationToken)];
        var answer = new SafeToStopJson(
            target?.Name ?? request.Node,
            Array.TrueForAll(verdicts, verdict => verdict is null),
            [.. verdicts.OfType<string>()]
        );

        return new(answer, answer.Safe ? ExitCode.Ok : ExitCode.No);
    }

    private static Seat SeatOf(VoterInfo voter, IReadOnlyList<MemberInfo> members) =>
        members.FirstOrDefault(it => it.NodeId == voter.NodeId) is { } member
            ? new(member.Name, member)
            : new(voter.Name, null);

    private static async Task<string?> JudgeKeepersAsync(
        NodeConnection node,
        IReadOnlyList<MemberInfo> members,
        MemberInfo? target,
        CallOptions call
    )
    {
        StoreStatus store;
        try
        {
            store = await new Store.Wire.Info.InfoClient(node.Invoker).GetStatusAsync(new StatusRequest(), call);
        }
        catch (RpcException problem) when (problem.StatusCode == StatusCode.Unimplemented)
        {
            // The node runs without group info.
            return null;
        }
        if (store.Etcd.Length > 0)
            return null;
        if (store.Problem.Length > 0)
            return $"The store is unavailable, so its store nodes are not known: {store.Problem}";
        var keepers = store
            .Keepers.Where(it => !it.Keeper.Learner)
            .Select(it => new Seat(
                it.Keeper.Name,
                it.Lost ? null : members.FirstOrDefault(member => member.NodeId == it.Keeper.Node),
                KeeperHealth.Describe(it)
            ));
        return await JudgeAsync(node, "store nodes", [.. keepers], target, call);
    }

    // The view lists a machine for some seconds after it lost power, so each of the others is probed now.
    private static async Task<string?> JudgeAsync(
        NodeConnection node,
        string what,
        List<Seat> quorum,
        MemberInfo? target,
        CallOptions call
    )
    {
        if (target is null)
            return null;
        var others = quorum.FindAll(it => it.Member != target);
        var answers = await Task.WhenAll(
            others.Select(async it =>
                it.Member is { Unreachable: false } member
                && (await node.Operator.ExamineAsync(new ExamineRequest { Address = member.Address }, call)).Udp
                    == "answer"
            )
        );
        // A node answers probes even while its keeper can't append, and the majority needs the appends.
        var unhealthy = others.Where((it, index) => answers[index] && it.Problem is not null).ToList();
        var left = answers.Count(answered => answered) - unhealthy.Count;
        var needed = (quorum.Count / 2) + 1;
        var silent = others.Where((_, index) => !answers[index]).Select(it => it.Name).ToList();
        if (left < needed && others.Count < quorum.Count)
            return $"Without {target.Name}, {left} of {quorum.Count} {what} would be left, and a majority is {needed}. {Explain(silent, unhealthy)}";
        // Any member may be the one that is about to replace a missing one.
        return silent.Count == 0 ? null : $"Not all of the {quorum.Count} {what} are there. {Explain(silent, [])}";
    }

    private static string Explain(List<string> silent, List<Seat> unhealthy)
    {
        List<string> sentences = [];
        if (silent.Count > 0)
            sentences.Add($"No answer from {string.Join(", ", silent)}: wait until each is back or replaced.");
        sentences.AddRange(unhealthy.Select(it => $"{it.Name} {it.Problem}."));
        if (unhealthy.Count > 0)
            sentences.Add("See 'crux info status'.");
        return sentences.Count > 0
            ? string.Join(' ', sentences)
            : "A flock needs three nodes to survive the loss of one.";
    }

    /// <summary>One voter or keeper.</summary>
    /// <param name="Member">Null if its node is not a member, or has lost the keeper's log.</param>
    /// <param name="Problem">Why it does not count even if its node answers; null if it does.</param>
    private sealed record Seat(string Name, MemberInfo? Member, string? Problem = null);
}
