using Crux.Monitoring.Events;
using Crux.Node.Systems;
using Crux.Placement.Proctor;
using Crux.Services.Operator;
using Crux.Store;
using Grpc.Core;
using Microsoft.Extensions.Logging;

namespace Crux.Monitoring.Surveys;

/// <summary>Runs a <see cref="SurveyTree"/> over the nodes' TLS port. A survey needs no leader and no quorum.</summary>
internal sealed class SurveyDriver(NodeContext node, PlacementView placement, NodeAnswers answers)
{
    private const int MaxWithinMs = 60_000;

    /// <summary>How long a node of a large flock waits for a member's key.</summary>
    private static readonly TimeSpan SeekLimit = TimeSpan.FromSeconds(1);

    /// <summary>Starts a survey for an operator.</summary>
    public async Task<SurveyReply> StartAsync(SurveyRequest request, CancellationToken cancellationToken)
    {
        var question = Check(request);
        if (request.Nodes.Count > 0)
        {
            question.Witness = request.Nodes[0].Id;
            return await RelayAsync(request, cancellationToken);
        }
        if (node.View.Current.IsPartial)
            await ((Task)node.Orders.MeetEverybodyAsync(cancellationToken)).ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing
            );
        var view = node.View.Current;
        var members = view.Members.ToLookup(
            it => it.Status == MemberStatus.Alive,
            it => new SurveyNode
            {
                Id = it.Id.ToString(),
                Name = it.Name,
                Address = it.Address.ToString(),
            }
        );
        request.Nodes.AddRange(members[true]);
        question.Witness = view.Self.ToString();
        var absent = SurveyMerge.Missing([.. members[false]]);
        absent.Missing += view.Size - view.Members.Length;
        return SurveyMerge.Of(
            question,
            [
                absent,
                .. await Task.WhenAll(
                    RelayAsync(request, cancellationToken),
                    ReadRolloutsAsync(request, cancellationToken)
                ),
            ]
        );
    }

    public Task<SurveyReply> RelayAsync(SurveyRequest request, CancellationToken cancellationToken)
    {
        Check(request);
        var tree = new SurveyTree(
            node.Facts.Id.ToString(),
            question => answers.AnswerAsync(question, cancellationToken),
            (to, part) => AskAsync(to, part, cancellationToken),
            node.Clock.Time
        );
        return tree.RunAsync(request);
    }

    private static Question Check(SurveyRequest request)
    {
        request.WithinMs = Math.Clamp(request.WithinMs, 0, MaxWithinMs);
        var problem = request.Question switch
        {
            null => "The survey has no question.",
            { Limit: < 0 or > SurveyMerge.MaxLimit } => $"The limit is at most {SurveyMerge.MaxLimit}.",
            { Service: { Length: > 0 } name } when !NameRules.Holds(name) =>
                $"The name of a service needs {NameRules.InWords}.",
            { SetLevel: { } set } when !Enum.GetNames<LogLevel>().Contains(set.Level) =>
                $"The log levels are {string.Join(", ", Enum.GetNames<LogLevel>())}.",
            { SetLevel.Category: { Length: > 0 } name }
                when name.Length > 256 || !name.All(c => char.IsLetterOrDigit(c) || c is '.' or '_' or '-') =>
                "A log category is a dotted name such as Shop.Orders, and includes its subcategories.",
            { SetLevel.LeftMs: var ms }
                when ms < LogLevelOverrides.Shortest.TotalMilliseconds
                    || ms > LogLevelOverrides.Longest.TotalMilliseconds => "A log level is set for 1s to 24h.",
            _ => null,
        };
        return problem is null
            ? request.Question!
            : throw new RpcException(new Status(StatusCode.InvalidArgument, problem));
    }

    private async Task<SurveyReply?> AskAsync(SurveyNode to, SurveyRequest request, CancellationToken cancellationToken)
    {
        var deadline = DateTime.UtcNow.AddMilliseconds(request.WithinMs);
        try
        {
            if (await FindAsync(to, cancellationToken) is not { Status: MemberStatus.Alive } member)
                return null;
            request.WithinMs = (int)(deadline - DateTime.UtcNow).TotalMilliseconds;
            return await new MonitorPeers.MonitorPeersClient(node.Peers.Connect(member)).SurveyAsync(
                request,
                deadline: deadline,
                cancellationToken: cancellationToken
            );
        }
        catch (Exception problem)
            when (problem is RpcException or OperationCanceledException or InvalidOperationException
                && !cancellationToken.IsCancellationRequested
            )
        {
            return null;
        }
    }

    public async Task<Member?> FindAsync(SurveyNode wanted, CancellationToken cancellationToken)
    {
        if (!NodeId.TryParse(wanted.Id, out var id) || !NetAddress.TryParse(wanted.Address, out var address))
            return null;
        if (node.View.Current.MayBeUnnamed(id))
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            limit.CancelAfter(SeekLimit);
            node.Peers.Seek([address], everybody: false);
            await node.View.WatchAsync(limit.Token).AnyAsync(view => !view.MayBeUnnamed(id), limit.Token);
        }
        return node.View.Current.Find(id);
    }

    private async Task<SurveyReply> ReadRolloutsAsync(SurveyRequest request, CancellationToken cancellationToken)
    {
        if (request.Question.Topic != Topic.Events)
            return new();
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(request.WithinMs / 2);
        try
        {
            var rollouts = await placement.ListRolloutsAsync(limit.Token);
            return MonitorScopes.Filter(
                new()
                {
                    Events =
                    {
                        rollouts
                            .SelectMany(it => EventTexts.OfRollout(it.Service, it.Rollout).Reverse())
                            .Where(it => EventTexts.Matches(request.Question, it)),
                    },
                },
                request.Question.Horde
            );
        }
        catch (GroupInfoException problem) when (problem.Fault == InfoFault.NotCreated)
        {
            return new();
        }
        catch (Exception problem)
            when (problem is GroupInfoException or OperationCanceledException
                && !cancellationToken.IsCancellationRequested
            )
        {
            return new()
            {
                Warnings = { "Rollouts are left out, because the store did not answer. See 'crux info status'." },
            };
        }
    }
}
