using System.CommandLine;
using Crux.Cli.Files;
using Crux.Cli.Placement;
using Crux.Monitoring;
using Crux.Monitoring.Surveys;

namespace Crux.Cli.Monitoring;

/// <summary>Asks all nodes, or a set of them, through the node that a command talks to.</summary>
internal sealed class MonitorClient(CommandRun run, NodeConnection node)
{
    /// <summary>The node of a large flock first fetches its members' names.</summary>
    private static readonly TimeSpan Margin = TimeSpan.FromSeconds(2);

    private List<SurveyNode> _nodes = [];

    public MonitorDesk.MonitorDeskClient Calls { get; } = new(node.Invoker);

    public static Option<int> LimitOption(string description, int byDefault)
    {
        var limit = new Option<int>("--limit")
        {
            Description = description,
            HelpName = "N",
            DefaultValueFactory = _ => byDefault,
        };
        limit.Validators.Add(result =>
        {
            if (
                result.Tokens is [var token]
                && int.TryParse(token.Value, out var count)
                && count is < 1 or > SurveyMerge.MaxLimit
            )
                result.AddError($"--limit is from 1 to {SurveyMerge.MaxLimit}.");
        });
        return limit;
    }

    /// <param name="set">Null for all nodes.</param>
    public static async Task<MonitorClient> OnAsync(
        CommandRun run,
        NodeConnection node,
        string? set,
        CancellationToken cancellationToken
    ) =>
        new(run, node)
        {
            _nodes = set is null
                ? []
                : (await NodeChoice.FindAsync(run, node, set, cancellationToken)).ConvertAll(it => new SurveyNode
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
                deadline: DateTime.UtcNow + run.Timeout,
                cancellationToken: cancellationToken
            )
        ).Members.FirstOrDefault(it => it.Name == name)
            is { } member
            ? new(run, node)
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
            WithinMs = (int)run.Timeout.TotalMilliseconds,
        };
        var options = new Grpc.Core.CallOptions(
            deadline: DateTime.UtcNow + run.Timeout + Margin,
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

    public void Warn(SurveyReply reply) => reply.Warnings.ToList().ForEach(run.Warn);
}
