using System.Collections.Concurrent;
using Crux.Node.Systems;
using Crux.Plumbing;
using Google.Protobuf;

namespace Crux.Overlay;

/// <summary>Asks the members where they stand with one order. A settled answer is kept until the member restarts, so a finished update causes no calls.</summary>
/// <remarks>One caller refreshes; any thread may read.</remarks>
internal sealed class NodeSurvey(NodeContext node, ByteString order, bool checkOnly)
{
    /// <summary>Calls in one round; other members wait for a later one. Well below the node's limit on channels.</summary>
    private const int MaxCalls = 24;

    /// <summary>A node's texts are cut to this length, since they may be stored.</summary>
    private const int MaxReasonChars = 2048,
        MaxOutputChars = 8192;

    private static readonly TimeSpan CallLimit = TimeSpan.FromSeconds(5),
        RetryPeriod = TimeSpan.FromSeconds(10);

    /// <summary>A live member that does not answer is waited for this long, and is unknown after that.</summary>
    private static readonly TimeSpan SilenceLimit = TimeSpan.FromSeconds(20);

    private readonly ConcurrentDictionary<NodeId, Answer> _answers = new();

    public ByteString Order => order;

    /// <param name="turn">The id of a node to ask in any case.</param>
    public Task RefreshAsync(string turn, CancellationToken cancellationToken)
    {
        var (view, now) = (node.View.Current, node.Clock.Now());
        if (view.IsPartial)
            node.Peers.Seek([], everybody: true);
        foreach (var outdated in _answers.Where(it => it.Value.Member != view.Find(it.Key)))
            _answers.TryRemove(outdated);
        var due =
            from member in view.Members
            let last = _answers.GetValueOrDefault(member.Id)
            let hasTurn = member.Id.ToString() == turn
            where member.Status == MemberStatus.Alive && (hasTurn || last is null || IsDue(last, now))
            orderby hasTurn descending, last?.At ?? Instant.Zero
            select member;
        return Task.WhenAll(
            due.Take(MaxCalls).ToList().Select(member => AskAsync(member, restart: false, cancellationToken))
        );
    }

    public async Task AskAsync(Member member, bool restart, CancellationToken cancellationToken)
    {
        NodeProgress? progress = null;
        try
        {
            progress = await new OverlayPeers.OverlayPeersClient(node.Peers.Connect(member)).SyncAsync(
                new SyncRequest
                {
                    Order = order,
                    CheckOnly = checkOnly,
                    Restart = restart,
                },
                deadline: DateTime.UtcNow + CallLimit,
                cancellationToken: cancellationToken
            );
            progress = new NodeProgress
            {
                Stage = progress.Stage,
                Reason = string.Concat(progress.Reason.Take(MaxReasonChars)),
                LastOutput = string.Concat(progress.LastOutput.TakeLast(MaxOutputChars)),
            };
        }
        catch (Exception problem) when (CallFault.IsOfNetwork(problem))
        {
            cancellationToken.ThrowIfCancellationRequested();
        }
        var now = node.Clock.Now();
        _answers[member.Id] = new Answer(
            member,
            progress,
            now,
            progress is null ? _answers.GetValueOrDefault(member.Id)?.SilentSince ?? now : null
        );
    }

    /// <summary>All members and all nodes that the rollout expects, by name.</summary>
    public List<NodeProgress> Describe(OverlayRollout rollout)
    {
        var view = node.View.Current;
        var nodes = view
            .Members.Select(member => new NodeProgress(ProgressOf(member, rollout.Turn))
            {
                Id = member.Id.ToString(),
                Name = member.Name,
                Version = member.Version,
            })
            .ToList();
        // A machine that lost its disk returns under its name with a new id.
        var gone = rollout
            .Expected.ExceptBy(nodes.Select(it => it.Id).Concat(view.ShutOut.Select(id => id.ToString())), it => it.Key)
            .ExceptBy(nodes.Select(it => it.Name), it => it.Value);
        nodes.AddRange([.. gone.Select(it => new NodeProgress { Id = it.Key, Name = it.Value })]);
        if (view.Size - view.Members.Length is > 0 and var unnamed)
            nodes.Add(
                new NodeProgress
                {
                    Name = $"({unnamed} more)",
                    Stage = unnamed > view.UnnamedUnreachable ? NodeStage.Checking : NodeStage.Unknown,
                }
            );
        return [.. nodes.OrderBy(it => it.Name, StringComparer.Ordinal)];
    }

    private static bool IsDue(Answer last, Instant now) =>
        last.Progress?.Stage switch
        {
            NodeStage.Checking or NodeStage.Restarting => true,
            NodeStage.Refused => now - last.At > RetryPeriod,
            null => last.At - last.SilentSince <= SilenceLimit || now - last.At > RetryPeriod,
            _ => false,
        };

    private NodeProgress ProgressOf(Member member, string turn)
    {
        var answer = _answers.GetValueOrDefault(member.Id) is { } last && last.Member == member ? last : null;
        var isUnknown =
            member.Status != MemberStatus.Alive
            || member.Id.ToString() == turn
            || answer?.At - answer?.SilentSince > SilenceLimit;
        return answer?.Progress ?? new NodeProgress { Stage = isUnknown ? NodeStage.Unknown : NodeStage.Checking };
    }

    private sealed record Answer(Member Member, NodeProgress? Progress, Instant At, Instant? SilentSince);
}
