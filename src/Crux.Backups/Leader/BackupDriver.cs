using Crux.Backups.Rules;
using Crux.Backups.Sites;
using Crux.Intent.Snapshots;
using Crux.Node.Systems;
using Crux.Pastiche.Hosting;
using Crux.Placement.Proctor;
using Crux.Store;

namespace Crux.Backups.Leader;

/// <summary>On the leader: starts the backups that are due and the jobs of operators, and knows their state.</summary>
/// <remarks>Thread-safe. All jobs end when this node stops leading.</remarks>
internal sealed class BackupDriver(
    NodeContext node,
    IGroupInfo info,
    PasticheSystem pastiche,
    ProctorSystem proctor,
    TargetStore targets
) : IDisposable
{
    /// <summary>Further scheduled snapshots wait. Those on one node always wait for each other.</summary>
    private const int MaxScheduled = 4;

    private const int StepsPerDigest = 3;

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(2);

    private readonly PartStore _parts = new(node, info, targets);
    private readonly JobGate _gate = new();
    private readonly StaleLocks _locks = new(node);
    private readonly Dictionary<string, (NodeId Node, long UnixMs)> _started = [];
    private readonly List<Task> _scheduled = [];
    private volatile Records? _records;
    private volatile CancellationTokenSource _term = new();
    private uint _steps;

    public NodeJobs Nodes { get; } = new(node);

    private long NowMs => node.Clock.Time.GetUtcNow().ToUnixTimeMilliseconds();

    private Catalog? Catalog => proctor.FindDriver()?.Deans.Snapshot.Situation.Catalog;

    public async Task RunAsync(CancellationToken stopping)
    {
        try
        {
            for (; ; await Task.Delay(Period, node.Clock.Time, stopping))
            {
                // A job records its own failure, so one that throws has found a bug.
                await Task.WhenAll(_scheduled.Where(job => job.IsFaulted));
                _scheduled.RemoveAll(job => job.IsCompleted);
                try
                {
                    await StepAsync(stopping);
                }
                catch (Exception problem) when (JobCalls.IsExpected(problem) && !stopping.IsCancellationRequested)
                {
                    // 'crux status' warns of group info.
                }
            }
        }
        finally
        {
            await _term.CancelAsync();
            await Task.WhenAll(_scheduled).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public async Task<BackupState> GetStateAsync(BackupQuery query, CancellationToken cancellationToken)
    {
        if (query.AtOnce && Catalog is null)
            return new();
        await proctor.GetDriverAsync(cancellationToken);
        await ReadRecordsAsync(cancellationToken);
        return FindState(query) ?? throw new BackupException("The leader has just changed. Try again.");
    }

    /// <summary>As of the last look at group info; null unless this node leads.</summary>
    public BackupState? FindState(BackupQuery query)
    {
        if (Catalog is not { } catalog || _records is not var (record, parts, flock))
            return null;
        var target = record is null ? null : targets.Check(record.Document);
        var state = new BackupState
        {
            NowUnixMs = NowMs,
            Target = target,
            Flock = flock,
        };
        state.IsUnclaimed = target is not null && !ClaimRules.MayWrite(record!, flock);
        var subjects = SiteSubjects
            .Of(catalog, target)
            .FindAll(subject => Operations.BackupScopes.Matches(query, subject.Name));
        var listed = new List<PartState>();
        foreach (var subject in subjects)
        {
            var part = StateRules.Describe(
                subject,
                target is null ? null : parts.GetValueOrDefault(subject.Name),
                state.NowUnixMs
            );
            part.NodeIsAway = subject.Volumes.Count > 0 && JobCalls.FindLive(node, subject.NodeId) is null;
            part.Running = _gate.Contains(subject.Name);
            state.Parts.Add(part);
            if (subject.IsListed)
                listed.Add(part);
        }
        if (state.IsUnclaimed)
            state.Troubles.Add(StateRules.Trouble("backup-unclaimed", ClaimRules.Unclaimed, ClaimRules.Advice));
        else
            state.Troubles.AddRange(StateRules.TroublesOf(listed, target is not null, state.NowUnixMs));
        state.Unprotected.AddRange(
            MountRules.ListUnprotected(catalog).Where(it => Operations.BackupScopes.Matches(query, it.Service))
        );
        if (StateRules.TroubleOf(state.Unprotected, target is not null) is { } unprotected)
            state.Troubles.Add(unprotected);
        if (target is null || query.Horde.Length > 0)
            return state;
        state.RestoredUnixMs = parts.GetValueOrDefault(BackupKeys.Restore)?.SuccessUnixMs ?? 0;
        state.VerifiedUnixMs = parts.GetValueOrDefault(BackupKeys.Verify)?.SuccessUnixMs ?? 0;
        Add(
            "backup-damaged",
            "The last verification of the backups failed.",
            ProblemOf(BackupKeys.Verify),
            "Run 'crux backup verify' again."
        );
        Add(
            "backup-cleanup",
            "Old snapshots could not be deleted.",
            ProblemOf(BackupKeys.Cleanup),
            "That is tried again within half an hour."
        );
        Add(
            "backup-inside",
            "The backups may be lost together with the flock.",
            record!.Doubt,
            "Prefer a bucket at another site."
        );
        return state;

        string ProblemOf(string part) => parts.GetValueOrDefault(part)?.Problem ?? "";

        void Add(string code, string text, string reason, string advice)
        {
            if (reason.Length > 0)
                state.Troubles.Add(StateRules.Trouble(code, $"{text} {reason}", advice));
        }
    }

    /// <param name="cause">If it is a snapshot.</param>
    public async Task<JobNews> RunAsync(
        BackupJob job,
        SnapshotCause cause,
        Action<JobNews> tell,
        CancellationToken cancellationToken
    )
    {
        await proctor.GetDriverAsync(cancellationToken);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _term.Token);
        var (token, repository) = (end.Token, new RepositoryJobs(node, info, targets, _parts, _locks, Nodes, tell));
        var owner = Volumes.RestoreOrders.Read(job.Restore.Memory)?.Owner ?? "";
        var name =
            job.HasSnapshot ? job.Snapshot
            : job.HasRestore ? owner
            : job.HasVerify ? BackupKeys.Verify
            : JobGate.Everything;
        return await _gate.RunAsync(
            name,
            tell,
            () =>
                job.KindCase switch
                {
                    BackupJob.KindOneofCase.Snapshot => new SnapshotJob(
                        node,
                        info,
                        pastiche,
                        proctor,
                        targets,
                        _parts,
                        _locks,
                        Nodes,
                        tell
                    ).RunAsync(job.Snapshot, cause, token),
                    BackupJob.KindOneofCase.Restore => new RestoreJob(
                        node,
                        info,
                        targets,
                        _parts,
                        Nodes,
                        tell
                    ).RunAsync(job, token),
                    BackupJob.KindOneofCase.SetTarget => repository.SetTargetAsync(job.SetTarget, token),
                    BackupJob.KindOneofCase.ClaimTarget => repository.ClaimTargetAsync(token),
                    BackupJob.KindOneofCase.RemoveTarget => repository.RemoveTargetAsync(token),
                    BackupJob.KindOneofCase.Verify => repository.VerifyAsync(token),
                    BackupJob.KindOneofCase.Forget => repository.ForgetAsync(job.Forget, token),
                    _ => throw new BackupException(
                        "The leader does not know that command. Compare 'crux --version' with 'fulcrum --version'."
                    ),
                },
            token
        );
    }

    public void Dispose()
    {
        _term.Dispose();
        _locks.Dispose();
    }

    private async Task StepAsync(CancellationToken stopping)
    {
        if (Catalog is not { } catalog)
        {
            // Proctor also starts again on the same leader, as after a restore of group info. The jobs outlast that.
            if (!_gate.IsIdle && node.View.Current.Leader != node.Facts.Id)
                await Interlocked.Exchange(ref _term, new()).CancelAsync();
            return;
        }
        // Before the records are read: a job that ends after this has not written its result yet.
        var running = _started.Where(it => _gate.Contains(it.Key)).ToDictionary(it => it.Key, it => it.Value.Node);
        var (record, parts, flock) = await ReadRecordsAsync(stopping);
        if (record is null || !ClaimRules.MayWrite(record, flock))
            return;
        // A restored site may be incomplete. It leaves the repository alone until its hold is released.
        if (
            targets.Check(record.Document) is not { } target
            || catalog.Intent.StoreHold is not null
            || proctor.FindDriver()?.Deans.Snapshot.Situation.Restraint == Scheduling.Holds.Restraint.Starting
        )
            return;

        var subjects = SiteSubjects.Of(catalog, target);
        var gone = parts.Keys.Except([
            BackupKeys.Verify,
            BackupKeys.Restore,
            BackupKeys.Cleanup,
            .. subjects.Select(subject => subject.Name),
        ]);
        foreach (
            var name in gone.Where(name =>
                !_gate.Contains(name) && parts[name].AttemptUnixMs < NowMs - ScheduleRules.RetryMs
            )
        )
        {
            _started.Remove(name);
            await _parts.RemoveAsync(name, stopping);
        }
        foreach (var subject in subjects.Where(subject => !parts.ContainsKey(subject.Name)))
            await _parts.ChangeAsync(subject.Name, _ => { }, stopping);
        var known = subjects.FindAll(subject => parts.ContainsKey(subject.Name));
        var digest = parts.GetValueOrDefault(BackupKeys.Site)?.AccessDigest ?? 0;
        if (digest != 0 && ++_steps % StepsPerDigest == 0)
            digest = await AccessDigest.ReadAsync(node, info, stopping);
        if (!TryStartCleanup(known, parts))
            StartDue(known, parts, running, digest);
    }

    private async Task<Records> ReadRecordsAsync(CancellationToken cancellationToken)
    {
        var (target, parts) = await _parts.ReadAsync(cancellationToken);
        return _records = new(target, parts, await targets.GetFlockAsync(cancellationToken));
    }

    private bool TryStartCleanup(List<Subject> subjects, Dictionary<string, PartRecord> parts)
    {
        var isWaiting =
            parts.GetValueOrDefault(BackupKeys.Cleanup) is { Problem.Length: > 0 } last
            && NowMs < last.AttemptUnixMs + ScheduleRules.RetryMs
            && !parts.Values.Any(part =>
                part is { NeedsCleanup: true, Problem: "" } && part.AttemptUnixMs > last.AttemptUnixMs
            );
        // After damage was found, an older snapshot may be the only whole one.
        var isDamaged = parts.GetValueOrDefault(BackupKeys.Verify) is { Problem.Length: > 0 };
        if (!_gate.IsIdle || isWaiting || isDamaged || !subjects.Exists(subject => parts[subject.Name].NeedsCleanup))
            return false;
        var token = _term.Token;
        var jobs = new RepositoryJobs(node, info, targets, _parts, _locks, Nodes, _ => { });
        Begin(_gate.RunAsync(JobGate.Everything, _ => { }, () => jobs.CleanUpAsync(subjects, token), token));
        return true;
    }

    private void StartDue(
        List<Subject> subjects,
        Dictionary<string, PartRecord> parts,
        Dictionary<string, NodeId> running,
        ulong digest
    )
    {
        foreach (
            var subject in subjects.OrderBy(it => it.Name == BackupKeys.Site).ThenBy(it => parts[it.Name].AttemptUnixMs)
        )
        {
            var record = parts[subject.Name];
            // If the result of the last start could not be stored, as in a full store, it counts as a failure.
            if (_started.TryGetValue(subject.Name, out var started) && started.UnixMs > record.AttemptUnixMs)
                record = new(record) { AttemptUnixMs = started.UnixMs, Problem = "not recorded" };
            var isBlocked =
                running.Count >= MaxScheduled
                || running.ContainsValue(subject.NodeId)
                || _gate.Contains(subject.Name)
                || _gate.Contains(JobGate.Everything);
            if (
                subject.Name == BackupKeys.Site
                && running.Count > 0
                && ScheduleRules.WaitsForVolumes(subject.Settings, record, NowMs)
            )
                continue;
            var isDue = ScheduleRules.ShouldStart(subject.Settings, record, NowMs);
            if (
                isBlocked
                || !(isDue || (subject.Name == BackupKeys.Site && ScheduleRules.NeedsExtra(record, digest, NowMs)))
            )
                continue;
            running[subject.Name] = subject.NodeId;
            _started[subject.Name] = (subject.NodeId, NowMs);
            var cause = ScheduleRules.CauseOf(subject.Settings, record, NowMs);
            Begin(RunAsync(new BackupJob { Snapshot = subject.Name }, cause, _ => { }, CancellationToken.None));
        }
    }

    private void Begin(Task job)
    {
        _scheduled.Add(WatchAsync());

        async Task WatchAsync()
        {
            try
            {
                await job;
            }
            catch (Exception problem) when (JobCalls.IsExpected(problem))
            {
                // The job has logged and recorded it.
            }
        }
    }

    /// <param name="Flock">The uuid of this flock.</param>
    private sealed record Records(TargetRecord? Target, Dictionary<string, PartRecord> Parts, string Flock);
}
