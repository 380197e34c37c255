using Crux.Monitoring;
using Grpc.Core;

namespace Crux.Operations.Monitoring;

/// <summary>Measures what uses a node's disk, and removes what has ended.</summary>
public static class DiskMeasurement
{
    /// <summary>On top of <c>--timeout</c>, because the node counts all its files.</summary>
    private static readonly TimeSpan CountLimit = TimeSpan.FromMinutes(5);

    public static async Task<Outcome<MeasuredDisk>> MeasureAsync(
        Session session,
        DiskQuery query,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;
        var (name, prune) = query;
        var request = new DiskRequest { Node = name is null ? null : await FindAsync(node, name, cancellationToken) };
        var calls = new MonitorDesk.MonitorDeskClient(node.Invoker);
        var within = new CallOptions(
            deadline: DateTime.UtcNow + session.Timeout + CountLimit,
            cancellationToken: cancellationToken
        );
        var reply = await (prune ? calls.PruneDiskAsync(request, within) : calls.GetDiskAsync(request, within));
        var use = reply.Use;
        var answer = new MeasuredDisk(reply, prune);
        if (use.InodePercent > 0)
            session.Warn(
                $"{use.InodePercent}% of the inodes are used, so the disk counts as that full. See 'df -i' on {reply.Node}."
            );
        if (use.Problem.Length == 0)
            return answer;
        session.Warn($"Not all of the disk was measured. {use.Problem}");
        return new(answer, ExitCode.No);
    }

    private static async Task<SurveyNode> FindAsync(
        NodeConnection node,
        string name,
        CancellationToken cancellationToken
    )
    {
        var id = (await NodeNames.FindAsync(node, [name], cancellationToken))[0];
        var members = await node.Operator.ListMembersAsync(new(), node.Within(cancellationToken));
        return members.Members.FirstOrDefault(it => NodeId.Read(it.NodeId.Span) == id) is { } member
            ? new()
            {
                Id = id.ToString(),
                Name = member.Name,
                Address = member.Address,
            }
            : throw new Failure(ExitCode.Refused, $"{name} is not a member. See 'crux members'.");
    }
}
