using Crux.Contracts.Info;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Scheduling.Changes;
using Crux.Scheduling.Envoys;
using Crux.Scheduling.Healing;
using Crux.Scheduling.Holds;
using Crux.Scheduling.Leases;
using Crux.Scheduling.Load;
using Crux.Scheduling.Nodes;

namespace Crux.Scheduling.Proctor;

/// <summary>
/// Proctor's decisions during one epoch. Changes of group info and deans' reports mark the services that they touch,
/// and a step plans only those. It does no IO. A new proctor learns the present placement from the deans.
/// </summary>
public sealed class ProctorMachine
{
    private readonly Signatures _signatures;
    private readonly Func<Instant, long> _unixMsOf;
    private readonly NodeBook _book = new();
    private readonly RefusalBook _refusals = new();
    private readonly HealthBook _health = new();
    private readonly EnvoyBoard _envoys = new();
    private readonly LoadBoard _load = new();
    private readonly WritePlanner _writes = new();
    private readonly NodeArrivals _arrivals = new();
    private readonly HoldBoard _holds;
    private readonly ShareComposer _shares;
    private readonly ServiceBoard _services;
    private Instant _envoysDue = Instant.Never,
        _nextLoss = Instant.Never;
    private bool _hasNews = true,
        _haveNodesChanged;

    /// <param name="intent">With this proctor's epoch.</param>
    /// <param name="unixMsOf">The wall clock at an instant.</param>
    public ProctorMachine(IntentSnapshot intent, Signatures signatures, Instant began, Func<Instant, long> unixMsOf)
    {
        Epoch = intent.Epoch;
        Catalog = new Catalog(intent, signatures);
        _signatures = signatures;
        _unixMsOf = unixMsOf;
        _holds = new HoldBoard(Epoch, began);
        _shares = new ShareComposer(Epoch);
        _services = new ServiceBoard(new Assigner(Epoch, _book, _shares), _shares, _envoys);
        Snapshot = new ProctorSnapshot(Frozen(SituationAt(began)), _services.Outcomes, _services.Table);
        Follow(intent, touched: null, began);
    }

    public ulong Epoch { get; }

    /// <summary>The versions that follow from the newest intent.</summary>
    public Catalog Catalog { get; private set; }

    public IntentSnapshot Intent => Catalog.Intent;

    /// <summary>The state after the last step.</summary>
    public ProctorSnapshot Snapshot { get; private set; }

    /// <summary>
    /// Set once another proctor is known to have followed or preceded this one under its epoch. Then it decides nothing more.
    /// </summary>
    public TermEnd? End { get; private set; }

    /// <summary>By service. It is newer than <see cref="Snapshot"/>, since a measurement alone makes no step. Any thread may read it.</summary>
    public IReadOnlyDictionary<string, LoadStatus> Load => _load.Statuses;

    /// <summary>How many times a service has been planned, and how many checks of fit there have been.</summary>
    public (long Plans, int Trials) Work => (_services.Steps, _services.Requests.Trials);

    /// <summary>When <see cref="Step"/> has something to do even if nothing changes.</summary>
    public Instant NextStep =>
        _hasNews
            ? Instant.Zero
            : new[] { _services.Due, _holds.Due, _writes.Due, _shares.Due, _arrivals.Due, _envoysDue, _nextLoss }.Min();

    /// <summary>Takes the next change of group info.</summary>
    public void Take(InfoBatch batch, Instant now)
    {
        var before = Intent;
        Catalog = Catalog.After(batch, out var touched);
        Follow(before, touched, now);
    }

    /// <summary>Takes all of group info, after changes were missed or the operators have changed.</summary>
    public void Take(IntentSnapshot intent, Instant now)
    {
        var before = Intent;
        Catalog = new Catalog(intent, _signatures);
        Follow(before, touched: null, now);
    }

    /// <param name="isFirst">Whether it is the first report of a stream.</param>
    public void Receive(NodeId from, DeanReport report, bool isFirst, Instant now)
    {
        // A dean that has this epoch from somebody else has obeyed another store.
        if (report.Epoch > Epoch || (report.Epoch == Epoch && !_shares.HasSentTo(from)))
            End = new TermEnd(Epoch, Math.Max(report.Epoch, End?.ReportedEpoch ?? 0));
        var before = _book.Nodes.GetValueOrDefault(from);
        if (before is { AwaySince: null } && !isFirst && report.SaysTheSameAs(before.Report))
            return;
        if (before is null && _arrivals.TryDelay(from, report, now))
            return;

        _haveNodesChanged |= before is null;
        var touched = new SortedSet<string>(StringComparer.Ordinal);
        var progressed = new SortedSet<string>(StringComparer.Ordinal);
        _book.Take(from, report, touched, progressed);
        var later = Pace.AfterProgress(now, _book.Coming);
        foreach (var name in progressed)
        {
            // The last of its starts has it planned at once, so nothing ends later for this wait.
            if (later != Instant.Zero && _book.HasComing(name))
                _services.Queue.WakeBy(name, later);
            else
                touched.Add(name);
        }
        if (before is null)
            _holds.Meet(report, Intent, now, _unixMsOf(now));
        if (before is null || ChangesPlans(before, _book.Nodes[from]))
            _services.ReplanAll();
        // Its agents wait for its other instances to exit.
        if (Intent.Drains.ContainsKey(from))
            touched.UnionWith(
                _book.Nodes[from].Services.Where(name => _services.Outcomes.GetValueOrDefault(name)?.StopsLast == true)
            );
        if (
            before is not null
            && (before.Inventory.Name, before.IsNeeded) != (report.Inventory.Name, _book.Nodes[from].IsNeeded)
        )
            _holds.Expected.Review();
        if (before is not { AwaySince: null } || isFirst)
            _shares.MarkConnected(from);
        var hasSameAnswers =
            before?.Report is not { } earlier
            || (
                earlier.Fetched.Equals(report.Fetched)
                && earlier.Prepared.Equals(report.Prepared)
                && earlier.Surveyed.Equals(report.Surveyed)
            );
        if (!hasSameAnswers)
            touched.UnionWith(_shares.ServicesWithDutiesOn(from));
        // Only a rollout asks who calls a service.
        var called = report.Followed.Except(before is { AwaySince: null } ? before.Report.Followed : []);
        touched.UnionWith(called.Where(name => Catalog.Services.GetValueOrDefault(name)?.Record?.MovesCallers == true));
        _shares.MarkReported(from);
        Touch(touched);
    }

    /// <param name="report">Null if the node's stream has ended.</param>
    public void Measure(NodeId from, NodeLoad? report, Instant now) => _load.Take(from, report, now);

    public void Disconnected(NodeId from, Instant now)
    {
        _arrivals.Forget(from);
        if (_book.Nodes.GetValueOrDefault(from) is not { AwaySince: null })
            return;
        var touched = new SortedSet<string>(_shares.ServicesWithDutiesOn(from), StringComparer.Ordinal);
        _book.MarkAway(from, now, touched);
        Touch(touched);
    }

    public void ChangeEnvoys(Action<EnvoyBoard> change)
    {
        change(_envoys);
        Touch(_envoys.Services);
    }

    /// <summary>Call it when the store has refused a transaction because it is full.</summary>
    public void NoteRefusal(InfoTransaction transaction, string problem, Instant now)
    {
        _writes.NoteRefusal(transaction, problem, now);
        _hasNews = true;
    }

    /// <summary>Plans what has been touched, up to a budget. Null if there is nothing to do, or the term has ended.</summary>
    /// <param name="members">How many nodes the flock sees alive.</param>
    /// <param name="shutDown">The nodes that have recently left the flock with a goodbye.</param>
    public ProctorStep? Step(
        Instant now,
        int members,
        Func<NodeId, Presence> presenceOf,
        IEnumerable<NodeId>? shutDown = null
    )
    {
        FollowLoad(now);
        // The number of members ends the start, and no event tells of it.
        if (End is not null || (now < NextStep && _holds.Restraint != Restraint.Starting && _book.Away.IsEmpty))
            return null;
        foreach (var (node, report) in _arrivals.ListDue(now))
            Receive(node, report, isFirst: true, now);
        LoseNodes(now, presenceOf);
        _holds.Expected.NoteShutdowns(shutDown ?? []);
        if (_haveNodesChanged)
            _arrivals.NoteBatch(now, _book.Nodes.Count);
        UpdateHolds(members, presenceOf, now);
        // Again, because the start may have ended, and the first plan that stops instances must know the counts.
        FollowLoad(now);
        _hasNews = _haveNodesChanged = false;
        if (now >= _envoysDue)
            _services.Queue.Touch(_envoys.Services);

        var situation = SituationAt(now);
        _services.Step(situation);
        if (_load.EndRises(_services.Outcomes, _services.Queue.Contains, now) is [_, ..] trimmed)
            Touch(trimmed);
        var isActing = situation.Restraint != Restraint.Starting;
        var shares = isActing ? _shares.Compose(situation, _services.Table.Nodes, _services.Queue.Contains) : [];
        var transaction = isActing ? _writes.Next(situation, FindWrites(situation, ConcludeEnvoys(situation))) : null;
        Snapshot = SnapshotOf(situation, members);
        return new ProctorStep(Snapshot, shares, transaction);
    }

    private static Situation Frozen(Situation situation) =>
        situation with
        {
            Book = situation.Book.Copy(),
            Refusals = situation.Refusals.Copy(),
            Health = situation.Health.Copy(),
        };

    // Disks fill and empty all the time, and most plans only ask whether one is low or full.
    private bool ChangesPlans(NodeRecord before, NodeRecord after) =>
        !before.Inventory.Equals(after.Inventory)
        && (
            !after.Inventory.Equals(
                new NodeInventory(before.Inventory) { DiskFreeBytes = after.Inventory.DiskFreeBytes }
            )
            || (before.Disk.IsLow, before.Disk.IsFull) != (after.Disk.IsLow, after.Disk.IsFull)
            || Catalog.Services.Values.Any(service => service.Requested.Statement.Program.DiskBytes > 0)
        );

    private void FollowLoad(Instant now)
    {
        if (_load.Decide(SituationAt(now), _services.Outcomes, _shares.Ingress.Chosen) is [_, ..] changed)
            Touch(changed);
    }

    private void Touch(IEnumerable<string> services)
    {
        _services.Queue.Touch(services);
        _hasNews = true;
    }

    /// <param name="touched">Null for all services.</param>
    private void Follow(IntentSnapshot before, SortedSet<string>? touched, Instant now)
    {
        _hasNews = true;
        if (Intent.Epoch != Epoch)
            End ??= new TermEnd(Epoch, 0);
        _holds.Observe(Intent, now);
        _load.Follow(Catalog, touched);
        // A service with a port of the ingress may have other nodes now.
        if (touched is not null && Intent.Lists != before.Lists && IngressPorts.MayDiffer(before, Intent))
            touched.UnionWith(
                Catalog.Effective.Where(it => it.Statement.Program.FixedPorts.Any()).Select(it => it.Name)
            );
        if (touched is null || Intent.Drains != before.Drains)
        {
            _services.ReplanAll();
            _services.TakeRequests([.. SituationAt(now).Names.Union(_services.Outcomes.Keys)], Catalog);
            return;
        }
        if (Intent.StopOrders != before.StopOrders)
        {
            var orders = Intent.StopOrders.Where(it =>
                !ReferenceEquals(it.Value, before.StopOrders.GetValueOrDefault(it.Key))
            );
            touched.UnionWith(orders.SelectMany(it => StopOrderSweep.ServicesOf(it.Value, Intent)));
        }
        _services.TakeRequests(touched, Catalog);
    }

    private void LoseNodes(Instant now, Func<NodeId, Presence> presenceOf)
    {
        _nextLoss = Instant.Never;
        foreach (var node in _book.Away.Select(id => _book.Nodes[id]).ToList())
        {
            var lostAt = Instant.Max(node.AwaySince!.Value + Graces.For(presenceOf(node.Id)), _arrivals.NextBatch);
            if (now < lostAt)
            {
                _nextLoss = Instant.Min(_nextLoss, lostAt);
                continue;
            }
            _holds.Expected.Lose(node, now);
            var touched = new SortedSet<string>(StringComparer.Ordinal);
            _book.Remove(node.Id, touched);
            _haveNodesChanged = true;
            _services.Queue.Touch(touched);
            _services.ReplanAll();
        }
    }

    private void UpdateHolds(int members, Func<NodeId, Presence> presenceOf, Instant now)
    {
        var restraint = _holds.Restraint;
        var absent = _holds.Expected.Absent;
        _holds.Update(Intent, _book, members, presenceOf, now, _unixMsOf(now));
        if (_holds.Restraint != restraint)
        {
            _shares.ReviewAll(_book);
            _services.Queue.Touch(_services.Outcomes.Keys, isRequested: true);
        }
        else if (_holds.Expected.Absent != absent && restraint != Restraint.Starting)
        {
            _services.Queue.Touch(
                _services.Outcomes.Values.Where(it => it.ReadsAbsentNodes).Select(it => it.Name),
                isRequested: true
            );
            _services.Queue.Suspect(_services.Outcomes.Keys);
        }
    }

    private Situation SituationAt(Instant now) =>
        new(Catalog, _book, _refusals, now, _unixMsOf(now))
        {
            Absent = _holds.Expected.Absent,
            Draining = _holds.Expected.Draining,
            Health = _health,
            Counts = _load.Counts,
            Restraint = _holds.Restraint,
            HeldSinceUnixMs = _holds.HeldSinceUnixMs,
        };

    private List<InfoWrite> ConcludeEnvoys(Situation situation)
    {
        var writes = _envoys.Conclude(Catalog, _book.Runs, _services.Queue.Contains, situation.Now);
        var due = situation.Now + _envoys.Wait ?? Instant.Never;
        _envoysDue = situation.Now >= _envoysDue ? due : Instant.Min(_envoysDue, due);
        return writes;
    }

    // The most urgent first: a hold protects everything, and a result or a binding may have an instance waiting for it.
    private IEnumerable<InfoTransaction> FindWrites(Situation situation, List<InfoWrite> ofEnvoys)
    {
        var records = _services.WithRecords.SelectMany(outcome => outcome.Writes).Concat(ofEnvoys).Concat(_load.Writes);
        var rollouts = _services
            .Unstored.Select(outcome => outcome.RolloutChange)
            .Append(_services.Rebalancer.Completion);
        return _holds
            .FindWrites(Intent)
            .Concat(records.Select(write => new InfoTransaction([], [write])))
            .Concat(_services.Unstored.SelectMany(outcome => outcome.MoveChanges))
            .Concat(rollouts.OfType<InfoTransaction>())
            .Concat(StopOrderSweep.Find(situation, _services));
    }

    private ProctorSnapshot SnapshotOf(Situation situation, int members)
    {
        var isPlanned = _services.Queue.Requested.Count == 0;
        var isTaken = isPlanned && _services.Untaken == 0;
        return new ProctorSnapshot(Frozen(situation), _services.Outcomes, _services.Table)
        {
            PlannedRevision = isPlanned ? Intent.Revision : Snapshot.PlannedRevision,
            TakenRevision = isTaken ? Intent.Revision : Snapshot.TakenRevision,
            Hold = _holds.Describe(Intent, situation.Now, situation.NowUnixMs),
            Load = Load,
            Awaited = _holds.Expected.Awaited,
            StoreProblem = _writes.Problem,
            IngressNodes = _shares.Ingress.Chosen,
            IsFirstProctor = Snapshot.IsFirstProctor || (Epoch == 1 && _book.Nodes.Count >= members),
        };
    }
}
