using System.Threading.Channels;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Node.Systems;
using Crux.Plumbing;
using Crux.Scheduling;
using Crux.Scheduling.Changes;
using Crux.Scheduling.Envoys;
using Crux.Scheduling.Leases;
using Crux.Scheduling.Nodes;
using Crux.Scheduling.Proctor;
using Crux.Store;

namespace Crux.Placement.Proctor;

/// <summary>
/// Runs a <see cref="ProctorMachine"/> for one epoch: feeds it group info and reports, and sends and stores what it decides.
/// </summary>
/// <remarks>Thread-safe. Only the planning loop touches the machine; everything else reads its snapshots or posts to its inbox.</remarks>
public sealed class ProctorDriver
{
    /// <summary>Changes that wait for the planning loop. When it is full, their senders wait.</summary>
    private const int MaxWaiting = 1_024;

    /// <summary>So many steps may follow each other without <see cref="StepGap"/> after a rest. A job's run needs about six.</summary>
    private const int StepBurst = 8;

    private static readonly TimeSpan IdlePeriod = TimeSpan.FromMilliseconds(500);

    /// <summary>Reports that arrive within this time are planned together.</summary>
    private static readonly TimeSpan StepGap = TimeSpan.FromMilliseconds(20);

    private readonly IHordeRecords _hordes;
    private readonly ProctorSystem _proctor;
    private readonly ProctorMachine _machine;
    private readonly NodeContext _node;
    private readonly IGroupInfo _store;
    private readonly PlacementReporter _reporter;
    private readonly MemberWatch _members;
    private readonly Wakeup _wakeup,
        _stepped;
    private readonly Channel<Action> _inbox = Channel.CreateBounded<Action>(MaxWaiting);
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile ProctorStep? _lastStep;
    private long _lastLookTicks;
    private int _haveOperatorsChanged;

    public ProctorDriver(
        IntentSnapshot intent,
        NodeContext node,
        IGroupInfo info,
        ProctorSystem proctor,
        IHordeRecords hordes,
        PlacementReporter reporter
    )
    {
        _hordes = hordes;
        _proctor = proctor;
        var began = node.Clock.Now();
        _machine = new ProctorMachine(intent, Signatures.Of(node), began, _ =>
            node.Clock.Time.GetUtcNow().ToUnixTimeMilliseconds()
        );
        _node = node;
        _store = info;
        _reporter = reporter;
        _members = new MemberWatch(node);
        _wakeup = new(node.Clock.Time);
        _stepped = new(node.Clock.Time);
        _lastLookTicks = began.Ticks;
        Deans = new DeanDesk(new LeaseBook(intent.Epoch, began), _machine.Snapshot, node, _wakeup);
    }

    public DeanDesk Deans { get; }

    /// <summary>How many times a service has been planned.</summary>
    public long Plans => _machine.Work.Plans;

    public Task Ended => _ended.Task;

    private bool IsFenced => _node.Clock.Now() < _node.View.FencedUntil;

    /// <summary>Runs until another proctor is seen.</summary>
    public async Task<TermEnd> RunAsync(CancellationToken cancellationToken)
    {
        _node.Operators.Changed += NoteOperators;
        _proctor.Machines.Changed += _wakeup.Set;
        try
        {
            await Loops.UntilFirstEndsAsync(cancellationToken, FollowIntentAsync, PlanAsync, StoreAsync);
            return _machine.End ?? default;
        }
        finally
        {
            _node.Operators.Changed -= NoteOperators;
            _proctor.Machines.Changed -= _wakeup.Set;
            _inbox.Writer.TryComplete();
            _ended.SetResult();
            Deans.Close();
        }
    }

    public StateAnswer GetState(StateRequest request)
    {
        var snapshot = Deans.Snapshot;
        var state = StateView.Read(snapshot with { Situation = Present(snapshot), Load = _machine.Load }, request);
        state.Head.SnapshotAgeMs = (long)
            (_node.Clock.Now() - new Instant(Volatile.Read(ref _lastLookTicks))).TotalMilliseconds;
        return state;
    }

    public Task<PreviewReply> PreviewAsync(PreviewRequest request) =>
        ComputeAsync(() =>
        {
            try
            {
                return new PlanPreview(Present(Deans.Snapshot), request).Compute();
            }
            catch (RefusalException refusal)
            {
                throw CallFault.Refused(refusal.Message);
            }
        });

    public Task<StopReply> CheckStopsAsync(StopQuery query)
    {
        var snapshot = Deans.Snapshot;
        return ComputeAsync(() => StopCheck.Answer(query, Present(snapshot), snapshot.Table));
    }

    /// <inheritdoc cref="OneOffChoice.Choose"/>
    public Task<Khan.Planning.Slot> PlaceOneOffAsync(string service, int? index, string node) =>
        ComputeAsync(() => new OneOffChoice(Present(Deans.Snapshot), index, node).Choose(service));

    /// <summary>Has the planning loop make a change. Does nothing once the term has ended.</summary>
    public Task ChangeEnvoysAsync(Action<EnvoyBoard, Instant> change) =>
        PostAsync(() => _machine.ChangeEnvoys(board => change(board, _node.Clock.Now())), CancellationToken.None);

    public bool Runs(NodeId host, string service) => Deans.Snapshot.Situation.Book.Runs(host, service);

    // On a thread of its own, because the thread pool of a small machine must stay free for leases and reads.
    private static Task<T> ComputeAsync<T>(Func<T> work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private Situation Present(ProctorSnapshot snapshot) =>
        snapshot.Situation with
        {
            Now = _node.Clock.Now(),
            NowUnixMs = _node.Clock.Time.GetUtcNow().ToUnixTimeMilliseconds(),
        };

    private void NoteOperators()
    {
        Volatile.Write(ref _haveOperatorsChanged, 1);
        _wakeup.Set();
    }

    private async Task PostAsync(Action action, CancellationToken cancellationToken)
    {
        while (await _inbox.Writer.WaitToWriteAsync(cancellationToken) && !_inbox.Writer.TryWrite(action)) { }
        _wakeup.Set();
    }

    private async Task PlanAsync(CancellationToken cancellationToken)
    {
        var pause = new LoopPause(StepGap, StepBurst);
        while (_machine.End is null)
        {
            await ComputeAsync(Step);
            if (!IsFenced || _machine.NextStep > _node.Clock.Now())
                await Task.Delay(pause.Next(), _node.Clock.Time, cancellationToken);
            var now = _node.Clock.Now();
            var due = IsFenced ? Instant.Max(now, Instant.Min(_machine.NextStep, now + IdlePeriod)) : now + IdlePeriod;
            await _wakeup.WaitAsync(due - now, cancellationToken);
            pause.NoteIdle(_node.Clock.Now() - now);
        }
    }

    private bool Step()
    {
        for (var left = _inbox.Reader.Count; left > 0 && _inbox.Reader.TryRead(out var action); left--)
            action();
        if (Interlocked.Exchange(ref _haveOperatorsChanged, 0) == 1)
            _machine.Take(_machine.Intent, _node.Clock.Now());
        if (!IsFenced)
            return false;

        _members.Look(Deans);
        foreach (var (dean, news) in Deans.TakeNews())
        {
            if (news.Report is { } report)
                _machine.Receive(dean, report, news.IsFirst, _node.Clock.Now());
            if (news.IsGone)
                _machine.Disconnected(dean, _node.Clock.Now());
        }
        foreach (var (dean, load) in Deans.TakeLoads())
            _machine.Measure(dean, load, _node.Clock.Now());
        // A node whose daemon is being updated gets the longer grace of a member.
        var restarting = _proctor.FindRestarting();
        var members = _members.Alive + (restarting is { } updated && !_members.IsAlive(updated) ? 1 : 0);
        var step = _machine.Step(_node.Clock.Now(), members, PresenceOf, _proctor.Shutdowns.Recent);
        Volatile.Write(ref _lastLookTicks, _node.Clock.Now().Ticks);
        if (step is not null)
            Publish(step);
        return step is not null;

        Presence PresenceOf(NodeId id) =>
            id == restarting || _members.IsAlive(id) ? Presence.Member
            : _proctor.Machines.IsDown(id) ? Presence.Down
            : Presence.Gone;
    }

    private void Publish(ProctorStep step)
    {
        if (step.Snapshot.Hold?.Cause != Deans.Snapshot.Hold?.Cause)
            _reporter.HoldChanged(step.Snapshot.Hold?.Reason);
        Deans.Publish(step);
        _lastStep = step;
        if (step.Transaction is not null)
            _stepped.Set();
        // The leader keeps the peers of hordes up to date.
        if (!_machine.Intent.Hordes.IsEmpty)
            _hordes.Follow();
    }

    private Task FollowIntentAsync(CancellationToken cancellationToken) =>
        new InfoMirror(_store, IntentKeys.All, _node.Clock.Time)
        {
            Replace = (listing, token) =>
                PostAsync(() => _machine.Take(_machine.Intent.UpdatedTo(listing), _node.Clock.Now()), token),
            Change = (batch, token) => PostAsync(() => _machine.Take(batch, _node.Clock.Now()), token),
            Fail = problem => _reporter.StoreUnavailable(problem.Message),
        }.RunAsync(Deans.Snapshot.Situation.Intent.Revision, cancellationToken);

    private async Task StoreAsync(CancellationToken cancellationToken)
    {
        for (var stored = 0L; ; await _stepped.WaitAsync(IdlePeriod, cancellationToken))
        {
            // A step that has not seen the last write would only repeat it.
            if (
                !IsFenced
                || _lastStep is not { Transaction: { } transaction } step
                || step.Snapshot.Situation.Intent.Revision < stored
            )
                continue;
            try
            {
                if (await _store.CommitAsync(transaction, cancellationToken) is { Succeeded: true } outcome)
                    stored = outcome.Revision;
            }
            catch (GroupInfoException problem) when (problem.Fault == InfoFault.Refused)
            {
                _reporter.StoreUnavailable(problem.Message);
                await PostAsync(
                    () => _machine.NoteRefusal(transaction, problem.Message, _node.Clock.Now()),
                    cancellationToken
                );
            }
            catch (GroupInfoException problem)
            {
                _reporter.StoreUnavailable(problem.Message);
                await Task.Delay(IdlePeriod, _node.Clock.Time, cancellationToken);
            }
        }
    }
}
