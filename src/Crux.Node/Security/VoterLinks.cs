using Crux.Plumbing;
using Crux.Protos;
using Crux.Services;
using Grpc.Core;

namespace Crux.Node.Security;

/// <summary>
/// Keeps a node of a large flock connected to each voter. One of them leads next, and then needs no handshake with any node.
/// </summary>
/// <param name="seekVoters">Has the voters' keys fetched, which a large view may lack.</param>
internal sealed class VoterLinks(IGroupView view, IPeers peers, Action seekVoters, TimeProvider time)
{
    /// <summary>Less than half of the time after which either side closes an idle connection, so one call may fail.</summary>
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(45);

    /// <summary>The first calls are spread so that their handshakes take less than half of a voter's core.</summary>
    private static readonly TimeSpan FirstPerMember = TimeSpan.FromMilliseconds(10);

    private static readonly TimeSpan SeekTime = TimeSpan.FromSeconds(2);

    private NodeId? _lastLeader;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            var large = await view.WhenAsync(IsLarge, cancellationToken);
            await Task.Delay(FirstPerMember * large.Size * Random.Shared.NextDouble(), time, cancellationToken);
            while (IsLarge(view.Current))
            {
                await CallVotersAsync(cancellationToken);
                await Task.Delay(Period, time, cancellationToken);
            }
        }
    }

    private static bool IsLarge(GroupSnapshot view) => view is { Size: >= Stagger.LargeFlock, Voters.IsEmpty: false };

    private async Task CallVotersAsync(CancellationToken cancellationToken)
    {
        if (view.Current.Voters.Any(view.Current.MayBeUnnamed))
        {
            seekVoters();
            await Task.Delay(SeekTime, time, cancellationToken);
        }
        var current = view.Current;
        var others = current.Voters.Where(voter => voter != current.Self && voter != current.Leader);
        var alive = others.Select(current.Find).OfType<Member>().Where(it => it.Status == MemberStatus.Alive);
        // A dead leader's place goes to a new voter. Those handshakes wait a round, until the new leader has heard every node.
        var hasNewLeader = _lastLeader is not null && _lastLeader != current.Leader;
        _lastLeader = current.Leader ?? _lastLeader;
        var due = alive.Where(voter => !hasNewLeader || peers.IsConnected(voter.Id));
        await Task.WhenAll(due.Select(voter => CallAsync(voter, cancellationToken)));
    }

    private async Task CallAsync(Member voter, CancellationToken cancellationToken)
    {
        try
        {
            await new PathTest.PathTestClient(peers.Connect(voter)).EchoAsync(
                new PathPadding(),
                deadline: DateTime.UtcNow + IPeers.TurnLimit,
                cancellationToken: cancellationToken
            );
        }
        catch (Exception problem) when (problem is RpcException or ObjectDisposedException)
        {
            // The next round tries again. Until then this node would wait for its turn at that voter.
        }
    }
}
