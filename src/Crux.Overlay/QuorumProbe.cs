using Crux.Node.Systems;
using Crux.Plumbing;
using Crux.Services.Operator;
using Crux.Store;

namespace Crux.Overlay;

/// <summary>Finds out which voters and keepers answer now. The view alone lists a dead machine for some seconds.</summary>
internal static class QuorumProbe
{
    public static async Task<IReadOnlyList<Quorum>> RunAsync(
        NodeContext node,
        IGroupInfo info,
        CancellationToken cancellationToken
    )
    {
        var keepers = (await KeeperQuery.ListAsync(info, cancellationToken)).Where(it => !it.Keeper.Learner).ToList();
        var view = node.View.Current;
        if (view.Voters.IsEmpty)
            throw CallFault.Refused("The flock's voters are not known. See 'crux leader'.");
        var asked = view.Voters.Union(keepers.Select(it => NodeId.Read(it.Keeper.Node.Span)));
        var answers = (await Task.WhenAll(asked.Select(async id => (id, await AnswersAsync(id))))).ToDictionary();
        var alive = view.Members.Where(member => member.Status == MemberStatus.Alive).ToList();
        // A node that lost its log may be listed twice, and the lost replica still counts towards the size of the set.
        var healthyKeepers = keepers
            .Select(it => (Id: NodeId.Read(it.Keeper.Node.Span), Status: it))
            .GroupBy(it => it.Status.Lost ? $"lost {it.Status.Keeper.Replica}" : it.Id.ToString())
            .ToDictionary(
                same => same.Key,
                same => same.All(it => answers[it.Id] && KeeperHealth.IsHealthy(it.Status))
            );
        return
        [
            new Quorum("voters", view.Voters.ToDictionary(id => id.ToString(), id => answers[id]), alive.Count),
            new Quorum("store nodes", healthyKeepers, alive.Count),
        ];

        async Task<bool> AnswersAsync(NodeId id) =>
            id == view.Self
            || (
                view.Find(id) is { Status: MemberStatus.Alive } member
                && (await node.Orders.ProbeAsync(member.Address, cancellationToken)).Udp == ProbeOutcome.Answer
            );
    }
}
