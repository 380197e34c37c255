using Crux.Plumbing;
using Crux.Store.Discovery;
using Crux.Store.Storage;
using Crux.Store.Wire;

namespace Crux.Store.Keepers;

/// <summary>Owns this node's replica and its log file. It runs on its own thread, because it waits for the disk; a node that never had a log starts none.</summary>
internal sealed class KeeperDriver(
    DiskLogFile file,
    BirthStore births,
    RaftTransport transport,
    GroupInfoOptions options,
    MonotonicClock clock,
    InfoReporter reporter,
    ChangeSignal changed
) : IDisposable
{
    /// <summary>With this many inputs waiting, messages are dropped and requests are told to ask again.</summary>
    private const int MaxInputs = 4096;

    private const int MaxInputsPerFlush = 256;

    /// <summary>After a disk failure the replica stays down until this much can be written: more than one Raft message.</summary>
    private const int RecoveryBytes = 4 << 20;

    /// <summary>Whenever so much has been written in large records, a garbage collection starts in the background.</summary>
    private const int CollectAfterBytes = 16 << 20;

    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1),
        CompactionPause = TimeSpan.FromMinutes(1),
        RepairWarningTime = TimeSpan.FromDays(1);

    private static readonly TimeSpan SpaceCheckPeriod = TimeSpan.FromSeconds(1);

    private readonly KeeperInbox _inbox = new(MaxInputs);
    private readonly TaskCompletionSource _needed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<(ulong Leader, TaskCompletionSource<List<RaftMessage>> Replies)> _exchanges = [];
    private volatile KeeperView _view = new(File.Exists(file.Path) ? null : 0);
    private (LogStore Store, LogRecord Saved)? _unstarted;
    private Replica? _replica;
    private ulong? _id;
    private string? _problem;
    private string? _diskFailure;
    private string? _lowSpace;
    private Instant _spaceCheckAt;
    private bool _writeFailed;
    private long _collectedAtBytes;
    private Instant _retryAt,
        _compactAt,
        _ledAt;
    private Instant _verifiedAt = clock.Now();
    private (string? Warning, Instant Until) _repair;

    public KeeperView View => _view;

    public async Task RunAsync(CancellationToken stopping)
    {
        if (_view.Replica == 0)
            await _needed.Task.WaitAsync(stopping);
        await Task.Factory.StartNew(
            () => Run(stopping),
            stopping,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
    }

    /// <summary>Runs an action on the replica's thread, if the replica runs.</summary>
    public void Post(Action<Replica, Instant> action)
    {
        if (_view.Replica != 0)
        {
            _inbox.TryAdd(() =>
            {
                if (_replica is not null)
                    action(_replica, clock.Now());
            });
        }
    }

    /// <summary>As <see cref="Post"/>, and returns the append replies for <paramref name="leader"/> of the next flush in place of sending them.</summary>
    public async Task<List<RaftMessage>> ExchangeAsync(
        ulong leader,
        Action<Replica, Instant> action,
        CancellationToken cancellationToken
    )
    {
        var replies = new TaskCompletionSource<List<RaftMessage>>(TaskCreationOptions.RunContinuationsAsynchronously);
        if (_view.Replica == 0 || !_inbox.TryAdd(Exchange))
            return [];
        await ((Task)replies.Task)
            .WaitAsync(options.HeartbeatPeriod, clock.Time, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        // After a slower flush the replies are sent as usual.
        replies.TrySetResult([]);
        return await replies.Task;

        void Exchange()
        {
            _exchanges.Add((leader, replies));
            if (_replica is not null)
                action(_replica, clock.Now());
        }
    }

    public Task<Reply> AskAsync(Request request, CancellationToken cancellationToken)
    {
        var reply = new TaskCompletionSource<Reply>(TaskCreationOptions.RunContinuationsAsynchronously);
        var refusal = new Reply { Code = ReplyCode.NotLeader };
        if (_view.Replica == 0 || !_inbox.TryAdd(Ask))
            reply.SetResult(refusal);
        return reply.Task.WaitAsync(cancellationToken);

        void Ask()
        {
            if (_replica is null)
                reply.SetResult(refusal);
            else if (request.Inspect is { Verify: true })
                reply.SetResult(new Reply { Code = ReplyCode.Ok, Problem = Verify(_replica) ?? "" });
            else
                _replica.Ask(clock.Now(), request, reply.SetResult);
        }
    }

    /// <summary>Creates an empty log unless there is one. Returns its replica id, or 0 if the disk refuses.</summary>
    public Task<ulong> EnlistAsync(CancellationToken cancellationToken) =>
        CallAsync(
            () =>
            {
                if (_id == 0)
                {
                    _id = null;
                    LogStore.Create(file, (ulong)Random.Shared.NextInt64(1, long.MaxValue));
                    Open();
                }
                _ledAt = clock.Now();
                return _id ?? 0;
            },
            cancellationToken
        );

    /// <summary>Whether this node has a log that a store has used, or one that it can't read.</summary>
    public async Task<bool> MayHaveDataAsync(CancellationToken cancellationToken) =>
        File.Exists($"{file.Path}.damaged")
        || (_view.Replica != 0 && !await CallAsync(() => _id == 0 || _unstarted?.Saved.Term == 0, cancellationToken));

    /// <summary>Deletes the log if a committed roster has dropped this replica and no leader has used it since.</summary>
    public void Retire(Roster committed) =>
        Post(
            (replica, now) =>
            {
                if (
                    committed.Keepers.Any(keeper => keeper.Replica == _id)
                    || replica.Raft.Log.Roster.Index > committed.Index
                    || now - _ledAt < 4 * options.ElectionTimeout
                )
                    return;
                File.Delete(file.Path);
                replica.Close();
                (_replica, _id, _problem) = (null, 0, null);
                reporter.Retired();
            }
        );

    /// <summary>Makes the thread look again for the birth record.</summary>
    public void Wake() => Post((_, _) => { });

    // The inbox holds no handle, and late callers may still add to it, so it is only emptied.
    public void Dispose()
    {
        while (_inbox.Take() is not null)
            continue;
    }

    private Task<T?> CallAsync<T>(Func<T> function, CancellationToken cancellationToken)
    {
        var result = new TaskCompletionSource<T?>(TaskCreationOptions.RunContinuationsAsynchronously);
        _needed.TrySetResult();
        if (!_inbox.TryAdd(Call))
            result.SetResult(default);
        return result.Task.WaitAsync(cancellationToken);

        void Call()
        {
            try
            {
                var value = function();
                Publish();
                result.SetResult(value);
            }
            finally
            {
                result.TrySetResult(default);
            }
        }
    }

    private void Run(CancellationToken stopping)
    {
        using var wakeUp = stopping.Register(() => _inbox.TryAdd(() => { }));
        try
        {
            for (Action? input = null; ; input = _inbox.Take(stopping.IsCancellationRequested ? 0 : WaitMilliseconds()))
            {
                stopping.ThrowIfCancellationRequested();
                Guard(Open);
                for (var taken = 1; input is not null; taken++)
                {
                    Guard(input);
                    input = taken < MaxInputsPerFlush ? _inbox.Take() : null;
                }
                Guard(Flush);
                _exchanges.Clear();
                Publish();
            }
        }
        finally
        {
            _replica?.Close();
        }
    }

    private int WaitMilliseconds()
    {
        var due = _replica?.Raft.NextDeadline ?? (_id is null ? _retryAt : Instant.Never);
        return due == Instant.Never
            ? Timeout.Infinite
            : (int)Math.Max(0, Math.Ceiling((due - clock.Now()).TotalMilliseconds));
    }

    // A failed write is handled like a crash: all that is in memory is dropped, and the file is read again.
    private void Guard(Action work)
    {
        try
        {
            work();
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            if (_problem is null)
                reporter.DiskFailed(file.Path, problem.Message);
            _problem =
                $"The store can't use {file.Path}: {problem.Message.TrimEnd('.')}. Free space or repair the disk, then see 'crux info status'.";
            _diskFailure = problem.Message;
            _writeFailed |= _replica is { Raft.Log.Roster.Keepers.Count: > 1 };
            _replica?.Close();
            (_replica, _unstarted, _id, _retryAt) = (null, null, null, clock.Now() + RetryPause);
        }
    }

    private void Open()
    {
        if (_id is null && clock.Now() >= _retryAt)
        {
            try
            {
                _unstarted = LogStore.Open(file);
                if (_writeFailed)
                    _unstarted?.Store.Reserve(RecoveryBytes);
                (_problem, _writeFailed) = (null, false);
            }
            catch (InvalidDataException damage)
            {
                var kept = file.SetAside();
                reporter.LogDamaged(kept, damage.Message);
                _problem =
                    $"This node's log of the store is unusable, because {damage.Message}. It was moved to {kept}. See 'crux info status'.";
            }
            _diskFailure = null;
            (_id, _ledAt) = (_unstarted?.Store.Replica ?? 0, clock.Now());
        }
        if (_unstarted is var (store, saved) && births.Birth is { } birth)
            (_replica, _unstarted, _ledAt) = (
                new Replica(store, saved, birth.Roster, options, (ulong)Random.Shared.NextInt64(), clock.Now()),
                null,
                clock.Now()
            );
    }

    private void Flush()
    {
        if (_replica is not { } replica)
            return;
        var now = clock.Now();
        if (now - _verifiedAt >= options.VerifyPeriod)
            Verify(replica);
        var compacts = replica.NeedsCompaction && now >= _compactAt;
        if (compacts)
        {
            // The pause stays only if the write below fails.
            _compactAt = now + CompactionPause;
            replica.Compact();
        }
        var messages = replica.Flush(now, early => transport.Send(early, replica.Raft.Log.Roster));
        if (compacts)
            _compactAt = now;
        LimitGarbage(replica);
        foreach (var (leader, replies) in _exchanges)
        {
            bool IsReply(RaftMessage message) => message.To == leader && message.Kind == RaftKind.AppendReply;
            if (replies.TrySetResult(messages.FindAll(IsReply)))
                messages.RemoveAll(IsReply);
        }
        transport.Send(messages, replica.Raft.Log.Roster);
        if (births.Learn(replica.Raft.Log.RosterAt(replica.Applied)))
            changed.Raise();
    }

    // Each large value leaves several copies that only a full collection frees, and the runtime would let hundreds of them pile up.
    private void LimitGarbage(Replica replica)
    {
        if (Math.Abs(replica.LargeWriteBytes - _collectedAtBytes) < CollectAfterBytes)
            return;
        _collectedAtBytes = replica.LargeWriteBytes;
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
    }

    private string? Verify(Replica replica)
    {
        _verifiedAt = clock.Now();
        file.Evict();
        if (replica.Repair() is not { } damage)
            return null;
        reporter.LogRepaired(file.Path, damage);
        _repair = (
            $"This node's log of the store was repaired, because {damage}. Check the disk, or move the store node with 'crux info keepers'.",
            _verifiedAt + RepairWarningTime
        );
        return damage;
    }

    // The log has some room reserved, so writes still succeed for a while on a disk that is already full.
    private string? FindSpaceProblem(Instant now)
    {
        if (_replica is null)
            return null;
        if (now >= _spaceCheckAt)
        {
            _spaceCheckAt = now + SpaceCheckPeriod;
            _lowSpace = file.ReadFreeBytes() < RecoveryBytes ? $"less than {RecoveryBytes >> 20} MiB is free" : null;
        }
        return _replica.SpaceProblem ?? _lowSpace;
    }

    private void Publish()
    {
        var (before, now) = (_view, clock.Now());
        if (_replica is { Raft.Leader: not 0 })
            _ledAt = now;
        var status = _replica is { Raft.IsEstablished: true } ? _replica.Describe(now) : null;
        var space = FindSpaceProblem(now);
        var full = space is null
            ? null
            : $"The store has no room on this node's disk: {space.TrimEnd('.')}. Free space, then see 'crux info status'.";
        var problem = _problem ?? full ?? (now < _repair.Until ? _repair.Warning : null);
        _view = new KeeperView(_id, _replica?.Raft.Log.Roster, _replica?.Leader, status, problem)
        {
            LedAt = _ledAt,
            SizeBytes = _replica?.State.SizeBytes ?? 0,
            DiskProblem = (_diskFailure ?? space ?? "").TrimEnd('.'),
        };
        if (before.Status is null && status is not null)
            reporter.Leading(status.Term);
        if ((before.Status is null) != (status is null) || before.Leader?.Replica != _view.Leader?.Replica)
            changed.Raise();
    }
}
