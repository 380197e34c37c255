using Crux.Monitoring;
using Crux.Operations.Files;
using Crux.Operations.Services;

namespace Crux.Operations.Monitoring;

/// <summary>Asks all nodes, or a set of them, through the node that a command talks to.</summary>
public sealed class MonitorClient(Session session, NodeConnection node)
{
    /// <summary>The node of a large flock first fetches its members' names.</summary>
    private static readonly TimeSpan Margin = TimeSpan.FromSeconds(2);

    private List<SurveyNode> _nodes = [];

    public MonitorDesk.MonitorDeskClient Calls { get; } = new(node.Invoker);

    /// <param name="set">Null for all nodes.</param>
    public static async Task<MonitorClient> OnAsync(
        Session session,
        NodeConnection node,
        string? set,
        CancellationToken cancellationToken
    ) =>
        new(session, node)
        {
            _nodes = set is null
                ? []
                : (await NodeChoice.FindAsync(session, node, set, cancellationToken)).ConvertAll(it => new SurveyNode
                {
                    Id = it.NodeId,
                    Name = it.Name,
                    Address = it.Address,
                }),
        };

    /// <exception cref="Failure">There is no such member.</exception>
    public async Task<MonitorClient> OnMemberAsync(string name, CancellationToken cancellationToken) =>
        (
            await node.Operator.ListMembersAsync(
                new(),
                deadline: DateTime.UtcNow + session.Timeout,
                cancellationToken: cancellationToken
            )
        ).Members.FirstOrDefault(it => it.Name == name)
            is { } member
            ? new(session, node)
            {
                _nodes =
                [
                    new()
                    {
                        Id = NodeId.Read(member.NodeId.Span).ToString(),
                        Name = name,
                        Address = member.Address,
                    },
                ],
            }
            : throw new Failure(ExitCode.No, $"{name} is not a member. See 'crux members'.");

    /// <summary>The reply's warnings include one about missing nodes.</summary>
    public async Task<SurveyReply> AskAsync(Question question, CancellationToken cancellationToken)
    {
        var request = new SurveyRequest
        {
            Question = question,
            Nodes = { _nodes },
            WithinMs = (int)session.Timeout.TotalMilliseconds,
        };
        var options = new Grpc.Core.CallOptions(
            deadline: DateTime.UtcNow + session.Timeout + Margin,
            cancellationToken: cancellationToken
        );
        var reply = await (
            question.SetLevel is null ? Calls.SurveyAsync(request, options) : Calls.SetLevelAsync(request, options)
        );
        if (reply.Missing > 0)
        {
            var names = string.Join(
                ", ",
                reply.MissingNodes.Concat(reply.Missing > reply.MissingNodes.Count ? ["…"] : [])
            );
            var missing =
                $"{PlacementText.Count(reply.Missing, "node")} did not answer{(reply.MissingNodes.Count > 0 ? $" ({names})" : "")}";
            reply.Warnings.Add($"{missing}. See 'crux doctor NODE', or allow more time with --timeout.");
        }
        return reply;
    }

    public void Warn(SurveyReply reply) => reply.Warnings.ToList().ForEach(session.Warn);
}
