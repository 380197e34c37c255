using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Node.Systems;
using Crux.Picket.Volumes;
using Crux.Plumbing;
using Crux.Scheduling.Replication;
using Crux.Store;

namespace Crux.Placement.Replicas;

/// <summary>Runs the <see cref="CopyKeeper"/> of one folder: it reads the record, then the copy, and carries out one step at a time.</summary>
internal sealed class CopyDriver
{
    private static readonly TimeSpan LookPeriod = TimeSpan.FromMilliseconds(250),
        RepeatPause = TimeSpan.FromMilliseconds(50);

    /// <summary>While a copy serves, nobody waits for a timer of the arbiter.</summary>
    private static readonly TimeSpan ServingPeriod = TimeSpan.FromSeconds(1);

    /// <summary>In case that a watch has missed a change.</summary>
    private static readonly TimeSpan SettledPeriod = TimeSpan.FromSeconds(10);

    /// <summary>A step that fails is tried again at once. It is reported only when it has failed for so long.</summary>
    private static readonly TimeSpan ProblemDelay = TimeSpan.FromSeconds(3);

    private readonly string _owner;
    private readonly NodeContext _node;
    private readonly IGroupInfo _info;
    private readonly ReplicaAccess _access;
    private readonly ReplicaLinks _links;
    private readonly PlacementReporter _reporter;
    private readonly Wakeup _wakeup;
    private readonly SetReader _reader;
    private readonly CopyKeeper _keeper;
    private ReplicaCommand _lastCommand;
    private string _lastProblem = "";
    private Instant? _failingSince;

    public CopyDriver(string owner, NodeContext node, IGroupInfo info, ReplicaAccess access, ReplicaLinks links)
    {
        _owner = owner;
        _node = node;
        _info = info;
        _access = access;
        _links = links;
        _reporter = new(node.Loggers);
        _wakeup = new(node.Clock.Time);
        _reader = new(owner, info, node.Clock, _wakeup.Set);
        _keeper = new(node.Facts.Id, owner);
    }

    /// <summary>Why its steps keep failing, in sentences; null if they don't.</summary>
    public string? Problem { get; private set; }

    /// <summary>Call it when the copy may have changed.</summary>
    public void Review() => _wakeup.Set();

    /// <param name="changed">Called when <see cref="Problem"/> has changed.</param>
    public Task RunAsync(Action changed, CancellationToken cancellationToken) =>
        Loops.UntilFirstEndsAsync(cancellationToken, _reader.WatchAsync, token => KeepAsync(changed, token));

    private async Task KeepAsync(Action changed, CancellationToken cancellationToken)
    {
        while (true)
        {
            var before = Problem;
            TimeSpan pause;
            try
            {
                pause = await StepAsync(cancellationToken);
                _failingSince = null;
                Problem = null;
            }
            catch (InstanceRefusedException problem)
            {
                _failingSince ??= _node.Clock.Now();
                if (_node.Clock.Now() - _failingSince >= ProblemDelay)
                    Problem = problem.Message;
                pause = Problem is null ? RepeatPause : LookPeriod;
            }
            if (Problem is not null && Problem != before)
                _reporter.CopyStepFails(_owner, _lastCommand, Problem);
            if (Problem != before)
                changed();
            if (pause > TimeSpan.Zero)
                await _wakeup.WaitAsync(pause, cancellationToken);
        }
    }

    // Returns how long it may rest.
    private async Task<TimeSpan> StepAsync(CancellationToken cancellationToken)
    {
        // The record first: a copy may be listed as current only by a swap on the epoch from before it was seen in sync.
        await _reader.ReadAsync(cancellationToken);
        var bootMs = ReplicaAccess.BootMs;
        var copy = await _access.CallAsync(new() { Owner = _owner }, cancellationToken);
        var facts = new CopyFacts(_reader.Set, _reader.Revision, copy)
        {
            HasStore = _reader.HasStore,
            IsPeerLost = copy is not null && IsLost(ReplicaSets.IdOf(copy.Peer).Node),
            BootMs = bootMs,
            UnixMs = _node.Clock.Time.GetUtcNow().ToUnixTimeMilliseconds(),
        };
        var step = _keeper.Next(_node.Clock.Now(), facts);
        if (step.Call is { } call)
            return await CallAsync(call, cancellationToken);
        _lastCommand = ReplicaCommand.None;
        if (step.Swap is { } next)
            return await SwapAsync(next, facts.Revision, cancellationToken);
        if (step.IsSettled && _reader.IsFresh)
            return SettledPeriod;
        return copy is { Ready: true, Frozen: false } or { PeerPrimary: true } ? ServingPeriod : LookPeriod;
    }

    private bool IsLost(NodeId peer)
    {
        var view = _node.View.Current;
        return view.Find(peer) is not { Status: MemberStatus.Alive } && !view.MayBeUnnamed(peer);
    }

    private async Task<TimeSpan> CallAsync(ReplicaCall call, CancellationToken cancellationToken)
    {
        var isRepeated = call.Command == _lastCommand;
        _lastCommand = call.Command;
        var connects = call.Command is ReplicaCommand.Connect or ReplicaCommand.ConnectDiscarding;
        if (connects || call.Command == ReplicaCommand.Create)
            await _links.OpenAsync(cancellationToken);
        var problem = (await _access.CallAsync(call, cancellationToken))?.Problem ?? "";
        if (problem.Length > 0 && problem != _lastProblem)
            _reporter.CopyStepFails(_owner, call.Command, problem);
        else if (problem.Length == 0 && !isRepeated && !connects)
            _reporter.CopyStepDone(_owner, call.Command);
        _lastProblem = problem;
        // Some commands only begin their work.
        return !isRepeated ? TimeSpan.Zero
            : problem.Length > 0 ? LookPeriod
            : RepeatPause;
    }

    private async Task<TimeSpan> SwapAsync(ReplicaSet next, long revision, CancellationToken cancellationToken)
    {
        try
        {
            var outcome = await _info.CommitAsync(ReplicaSets.Store(_owner, revision, next), cancellationToken);
            if (!outcome.Succeeded)
                return RepeatPause;
            _reader.Take(next, outcome.Revision);
            _keeper.Won(outcome.Revision);
            _reporter.CopiesRecorded(
                _owner,
                next.Primary.Node,
                next.Secondary.Node,
                next.Mirrored ? "current" : "behind"
            );
            return TimeSpan.Zero;
        }
        catch (GroupInfoException problem)
        {
            // It may yet be stored. The arbiter counts only a swap whose success it has heard.
            throw new InstanceRefusedException($"The store does not take the record of the copies: {problem.Message}");
        }
    }
}
