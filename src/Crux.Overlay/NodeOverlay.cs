namespace Crux.Overlay;

/// <summary>One node's answers to orders whose signature has been checked. It stores each change before it acts on it.</summary>
/// <remarks>Not thread-safe.</remarks>
internal sealed class NodeOverlay
{
    private readonly Action<OverlayState> _write;
    private readonly string _build;

    /// <param name="build">The build that this process is.</param>
    public NodeOverlay(OverlayState stored, string build, Action<OverlayState> write)
    {
        (State, _build, _write) = (stored, build, write);
        // On a full disk the supervisor goes back without being able to record it.
        while (State.Wanted() is { } wanted && OverlayRules.BuildOf(wanted) != build)
            State = State.GoBack("did not start; see this node's log", "");
    }

    public OverlayState State { get; private set; }

    public void Confirm() => Store(State.Confirm());

    /// <summary>Where the node stands with the order. With <paramref name="restart"/>, a node that is ready puts the build on trial.</summary>
    public NodeProgress Take(OverlayOrder order, bool checkOnly, bool restart, Func<OverlayOrder, NodeProgress> prepare)
    {
        if (State.Trial is not null)
            return new NodeProgress { Stage = NodeStage.Restarting };
        if (order.Sequence < State.HighestSequence)
            return new NodeProgress
            {
                Stage = NodeStage.Refused,
                Reason =
                    "It has seen a newer order. Check the clock where crux runs, and run 'crux update fulcrum' again.",
            };
        var runsIt = OverlayRules.BuildOf(order) == _build;
        if (!checkOnly && order.Sequence > State.HighestSequence)
            Store(
                new OverlayState(State)
                {
                    HighestSequence = order.Sequence,
                    Current = runsIt ? order : State.Current,
                    Failure = null,
                }
            );
        if (runsIt)
            return new NodeProgress { Stage = NodeStage.Done };
        if (State.Failure is { } failure && failure.Sequence == order.Sequence)
            return new NodeProgress
            {
                Stage = NodeStage.Failed,
                Reason = failure.Reason,
                LastOutput = failure.LastOutput,
            };
        var progress = prepare(order);
        if (checkOnly || !restart || progress.Stage != NodeStage.Ready)
            return progress;
        Store(new OverlayState(State) { Trial = order, TrialStarts = 0 });
        return new NodeProgress { Stage = NodeStage.Restarting };
    }

    private void Store(OverlayState state)
    {
        _write(state);
        State = state;
    }
}
