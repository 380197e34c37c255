using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Node.Systems;
using Crux.Scheduling;
using Crux.Scheduling.Envoys;
using Crux.Scheduling.Proctor;
using Crux.Store;
using Grpc.Core;

namespace Crux.Placement.Proctor;

/// <summary>Runs a <see cref="ProctorMachine"/> for one epoch: feeds it group info and reports, and sends what it decides.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class ProctorDriver(ProctorMachine machine, NodeContext node, IGroupInfo store, PlacementReporter reporter)
{
    private static readonly TimeSpan IdlePeriod = TimeSpan.FromMilliseconds(500);

    /// <summary>Reports that arrive within this time are planned together.</summary>
    private static readonly TimeSpan StepGap = TimeSpan.FromMilliseconds(20);

    private readonly Lock _gate = new();
    private readonly Dictionary<NodeId, DeanConnection> _deans = [];
    private readonly Wakeup _wakeup = new(node.Clock.Time);
    private readonly Wakeup _balanced = new(node.Clock.Time);
    private readonly Wakeup _stepped = new(node.Clock.Time);
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _balancedRevision;

    /// <summary>The highest epoch that a dean has reported. If it is above this one, this proctor is outdated, or the store was replaced.</summary>
    public ulong HighestEpoch { get; private set; }

    public Task Ended => _ended.Task;

    /// <summary>A paused node still sees itself lead when it goes on; the leader's lease tells the truth.</summary>
    private bool IsFenced => node.Clock.Now() < node.View.FencedUntil;

    /// <summary>Runs until another proctor is seen.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        try
        {
            await Loops.UntilFirstEndsAsync(cancellationToken, StepAsync, FollowIntentAsync, EndRebalancesAsync, StoreRolloutsAsync);
        }
        finally
        {
            lock (_gate)
            {
                _ended.SetResult();
                foreach (var dean in _deans.Values)
                    dean.Close();
            }
        }
    }

    /// <summary>Serves one dean's stream until either side ends it.</summary>
    public async Task AttendAsync(NodeId dean, IAsyncStreamReader<DeanReport> reports, IAsyncStreamWriter<ProctorMessage> messages, CancellationToken cancellationToken)
    {
        var connection = new DeanConnection(node.Clock.Time);
        lock (_gate)
        {
            if (Ended.IsCompleted)
                return;
            Drop(dean);
            _deans[dean] = connection;
        }
        try
        {
            await Loops.UntilFirstEndsAsync(cancellationToken, token => connection.WriteAsync(messages, token), async token =>
            {
                while (await reports.MoveNext(token))
                    Receive(dean, connection, reports.Current);
            });
        }
        finally
        {
            lock (_gate)
            {
                if (_deans.GetValueOrDefault(dean) == connection)
                    Drop(dean);
            }
        }
    }

    public PlacementState GetState(StateRequest request)
    {
        lock (_gate)
        {
            // So that the answer never mixes new reports with an old plan.
            Step();
            return StateView.Of(machine, request, node.Clock.Now());
        }
    }

    public PreviewReply Preview(PreviewRequest request)
    {
        PlanPreview preview;
        lock (_gate)
            preview = new PlanPreview(machine, request, node.Clock.Now());
        return preview.Compute();
    }

    public void ChangeEnvoys(Action<EnvoyBoard, Instant> change)
    {
        lock (_gate)
            machine.ChangeEnvoys(board => change(board, node.Clock.Now()));
        _wakeup.Set();
    }

    public bool Runs(NodeId host, string service)
    {
        lock (_gate)
            return machine.Runs(host, service);
    }

    private void Receive(NodeId dean, DeanConnection connection, DeanReport report)
    {
        if (report.Inventory is null || report.Instances.Any(instance => instance.Status is null))
            throw PlacementFault.Refused("The report is incomplete.");
        lock (_gate)
        {
            if (_deans.GetValueOrDefault(dean) != connection)
                return;
            HighestEpoch = Math.Max(HighestEpoch, report.Epoch);
            var leases = machine.Receive(dean, report, node.Clock.Now());
            if (leases.Count > 0 && IsFenced && HighestEpoch <= machine.Epoch)
                connection.Send(new LeaseGrant { SentTicks = report.SentTicks, Ids = { leases } });
        }
        _wakeup.Set();
    }

    private void Drop(NodeId dean)
    {
        if (_deans.Remove(dean, out var connection))
            connection.Close();
        machine.Disconnected(dean, node.Clock.Now());
    }

    private void Step()
    {
        if (!IsFenced)
            return;
        var view = node.View.Current;
        bool IsAlive(NodeId id) => view.Find(id) is { Status: MemberStatus.Alive };
        foreach (var gone in _deans.Keys.Where(dean => !IsAlive(dean)).ToList())
            Drop(gone);
        var alive = view.Size - view.UnnamedUnreachable - view.Members.Count(member => member.Status != MemberStatus.Alive);
        // A node whose daemon is being updated gets the longer grace of a member.
        var restarting = node.Get<ProctorSystem>().FindRestarting();
        foreach (var (dean, share) in machine.Step(node.Clock.Now(), alive + (restarting is { } updated && !IsAlive(updated) ? 1 : 0), id => id == restarting || IsAlive(id)))
            _deans[dean].Send(share);
        // The leader keeps the peers of hordes up to date.
        if (!machine.Intent.Hordes.IsEmpty)
            node.Get<IHordeRecords>().Follow();
        if (machine.Transaction is not null)
            _stepped.Set();
        if (machine.IsBalanced && machine.Planned.Rebalance != 0)
        {
            Volatile.Write(ref _balancedRevision, machine.Planned.Rebalance);
            _balanced.Set();
        }
    }

    private async Task StepAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            Instant due;
            lock (_gate)
            {
                if (machine.Intent.Epoch != machine.Epoch || HighestEpoch > machine.Epoch)
                    return;
                Step();
                var now = node.Clock.Now();
                due = machine.NextStep > now ? Instant.Min(machine.NextStep, now + IdlePeriod) : now + IdlePeriod;
            }
            await Task.Delay(StepGap, node.Clock.Time, cancellationToken);
            await _wakeup.WaitAsync(TimeSpan.FromTicks(Math.Max(0, (due - node.Clock.Now()).Ticks)), cancellationToken);
        }
    }

    private async Task FollowIntentAsync(CancellationToken cancellationToken)
    {
        var intent = machine.Intent;
        for (var isCurrent = true; ; isCurrent = false)
        {
            try
            {
                if (!isCurrent)
                    Publish(intent = IntentSnapshot.Of(await store.ListAsync(IntentKeys.All, cancellationToken)));
                await foreach (var batch in store.WatchAsync(IntentKeys.All, intent.Revision, cancellationToken))
                    Publish(intent = intent.After(batch));
            }
            catch (GroupInfoException problem)
            {
                // Proctor goes on with the intent that it has.
                reporter.StoreUnavailable(problem.Message);
            }
            await Task.Delay(IdlePeriod, node.Clock.Time, cancellationToken);
        }
    }

    private void Publish(IntentSnapshot intent)
    {
        lock (_gate)
            machine.Intent = intent;
        _wakeup.Set();
    }

    private async Task StoreRolloutsAsync(CancellationToken cancellationToken)
    {
        for (var stored = 0L; ; await _stepped.WaitAsync(Timeout.InfiniteTimeSpan, cancellationToken))
        {
            InfoTransaction? transaction;
            lock (_gate)
                transaction = IsFenced && machine.Planned.Revision >= stored ? machine.Transaction : null;
            try
            {
                if (transaction is not null && await store.CommitAsync(transaction, cancellationToken) is { Succeeded: true } outcome)
                    stored = outcome.Revision;
            }
            catch (GroupInfoException problem)
            {
                reporter.StoreUnavailable(problem.Message);
                await Task.Delay(IdlePeriod, node.Clock.Time, cancellationToken);
            }
        }
    }

    private async Task EndRebalancesAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            await _balanced.WaitAsync(Timeout.InfiniteTimeSpan, cancellationToken);
            try
            {
                await store.CommitAsync(new([new(IntentKeys.Rebalance, Volatile.Read(ref _balancedRevision))], [new(IntentKeys.Rebalance, null)]), cancellationToken);
            }
            catch (GroupInfoException problem)
            {
                reporter.StoreUnavailable(problem.Message);
            }
        }
    }
}
