using Crux.Node.Systems;
using Crux.Plumbing;
using Crux.Store;
using Grpc.Core;

namespace Crux.Overlay;

/// <summary>Runs <see cref="CoordinatorMachine"/> whenever this node is the coordinator.</summary>
internal sealed class CoordinatorDriver(
    NodeContext node,
    IGroupInfo info,
    OverlayRolloutStore rollouts,
    OverlayReporter reporter
)
{
    private static readonly TimeSpan BusyPeriod = TimeSpan.FromMilliseconds(250),
        BlockedPeriod = TimeSpan.FromSeconds(1),
        IdlePeriod = TimeSpan.FromSeconds(5);

    private readonly Wakeup _wakeup = new(node.Clock.Time);
    private volatile NodeSurvey? _survey;
    private volatile string _obstacle = "",
        _turn = "";

    /// <summary>The node whose turn it is; null also on a node that does not coordinate.</summary>
    public NodeId? Restarting => NodeId.TryParse(_turn, out var id) ? id : null;

    /// <summary>The elected leader.</summary>
    public static Member? CoordinatorOf(GroupSnapshot view) =>
        view is { Grade: LeaderGrade.Fenced, Leader: { } id } && view.Find(id) is { Status: MemberStatus.Alive } leader
            ? leader
            : null;

    public async Task RunAsync(CancellationToken stopping)
    {
        while (true)
        {
            await node.View.WhenAsync(Coordinates, stopping);
            await Loops.UntilFirstEndsAsync(
                stopping,
                token => node.View.WhenAsync(view => !Coordinates(view), token),
                CoordinateAsync
            );
            (_survey, _obstacle, _turn) = (null, "", "");
        }
    }

    /// <summary>The stored record, with what this node knows of each member.</summary>
    public async Task<OverlayStatus> DescribeAsync(CancellationToken cancellationToken)
    {
        var (rollout, _) = await rollouts.ReadAsync(cancellationToken);
        if (rollout.Order.IsEmpty)
            return new OverlayStatus { Rollout = rollout };
        if (_survey is not { } survey || survey.Order != rollout.Order)
        {
            survey = new NodeSurvey(node, rollout.Order, checkOnly: false);
            _wakeup.Set();
        }
        return new OverlayStatus
        {
            Rollout = rollout,
            Nodes = { survey.Describe(rollout) },
            Obstacle = _obstacle,
        };
    }

    private static bool Coordinates(GroupSnapshot view) => CoordinatorOf(view)?.Id == view.Self;

    private async Task CoordinateAsync(CancellationToken cancellationToken)
    {
        var machine = new CoordinatorMachine();
        while (true)
        {
            var pause = BlockedPeriod;
            try
            {
                pause = await StepAsync(machine, cancellationToken);
            }
            catch (Exception problem)
                when (CallFault.IsOfNetwork(problem) && !cancellationToken.IsCancellationRequested)
            {
                _obstacle = problem is RpcException failed ? failed.Status.Detail : problem.Message;
            }
            await _wakeup.WaitAsync(pause, cancellationToken);
        }
    }

    // Returns the time until the next step.
    private async Task<TimeSpan> StepAsync(CoordinatorMachine machine, CancellationToken cancellationToken)
    {
        var (rollout, revision) = await rollouts.ReadAsync(cancellationToken);
        _turn = rollout.Turn;
        if (rollout.Order.IsEmpty)
            return IdlePeriod;
        var survey = _survey =
            _survey?.Order == rollout.Order ? _survey : new NodeSurvey(node, rollout.Order, checkOnly: false);
        await survey.RefreshAsync(rollout.Turn, cancellationToken);
        var nodes = survey.Describe(rollout);
        var step = Decide([]);
        // The quorums are probed only when a restart depends on them.
        if (step.Restart is not null)
            step = Decide(await QuorumProbe.RunAsync(node, info, cancellationToken));
        _obstacle = step.Obstacle;
        if (step.Write is { } next)
        {
            if (!await rollouts.TryWriteAsync(next, revision, cancellationToken))
                return BusyPeriod;
            _turn = next.Turn;
            if (next.Phase != rollout.Phase)
                reporter.PhaseChanged(next.Phase);
        }
        if (NodeId.TryParse(step.Restart, out var id) && node.View.Current.Find(id) is { } member)
            await survey.AskAsync(member, restart: true, cancellationToken);
        return step.Write is not null ? TimeSpan.Zero
            : step.Obstacle.Length > 0 ? BlockedPeriod
            : _turn.Length > 0 || nodes.Exists(it => it.Stage is NodeStage.Checking or NodeStage.Restarting)
                ? BusyPeriod
            : IdlePeriod;

        CoordinatorStep Decide(IReadOnlyList<Quorum> quorums) =>
            machine.Step(rollout, nodes, $"{node.View.Current.Leader}", quorums, node.Clock.Now());
    }
}
