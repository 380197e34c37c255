using Crux.Contracts;
using Crux.Store.Raft;
using Crux.Store.State;
using Crux.Store.Storage;
using Crux.Store.Wire;

namespace Crux.Store.Keepers;

/// <summary>One keeper: it joins Raft, the log file and the state, and answers requests. The daemon and the simulation both run this class.</summary>
/// <remarks>One owner gives it any number of inputs and then calls <see cref="Flush"/>, so that they share one fsync.</remarks>
internal sealed class Replica
{
    /// <summary>How long a request for changes waits for one.</summary>
    public static readonly TimeSpan PollTime = TimeSpan.FromSeconds(20);

    /// <summary>Beyond this many waiting requests of one kind, or this much uncommitted data, callers are told to ask again.</summary>
    private const int MaxWaiting = 16_384,
        MaxUncommittedBytes = 32 << 20;

    /// <summary>Room that commands leave in the file, so that elections and roster changes still work on a full disk.</summary>
    private const int SpareBytes = 16 << 10;

    private const int EntryOverheadBytes = 64;

    private static readonly TimeSpan SpaceWarningTime = TimeSpan.FromMinutes(1);

    private readonly LogStore _store;
    private readonly GroupInfoOptions _options;
    private readonly Queue<(long Index, int Bytes, Action<Reply> Answer)> _writes = new();
    private readonly Queue<(long Round, Request Request, Action<Reply> Answer)> _reads = new();
    private readonly List<(string Prefix, long After, Instant Until, Action<Reply> Answer)> _polls = [];
    private Instant _spaceProblemUntil,
        _handOverAt;
    private long _waitingTerm;
    private long _uncommittedBytes;

    public Replica(LogStore store, LogRecord saved, Roster first, GroupInfoOptions options, ulong seed, Instant now)
    {
        (_store, _options) = (store, options);
        Raft = new RaftMachine(store.Replica, new RaftLog(saved, first), options, seed, now);
        State = new InfoState(Raft.Log.Snapshot.Data, options.HistoryRevisions);
        Applied = Raft.Log.Snapshot.Index;
    }

    public RaftMachine Raft { get; }

    public InfoState State { get; private set; }

    public long Applied { get; private set; }

    /// <summary>Why a command of the last minute found no room on disk; null if the latest did.</summary>
    public string? SpaceProblem { get; private set; }

    /// <inheritdoc cref="LogStore.LargeWriteBytes"/>
    public long LargeWriteBytes => _store.LargeWriteBytes;

    public Keeper? Leader => Raft.Log.Roster.Keepers.FirstOrDefault(keeper => keeper.Replica == Raft.Leader);

    public bool NeedsCompaction =>
        Applied > Raft.Log.Snapshot.Index && _store.GrownBytes > Math.Max(_options.CompactAfterBytes, _store.BaseBytes);

    /// <summary>Takes a request. <paramref name="answer"/> is called once, here or in a later call.</summary>
    public void Ask(Instant now, Request request, Action<Reply> answer)
    {
        DropStaleRequests();
        if (request.Inspect is { } inspection)
            answer(Inspect(inspection));
        else if (
            Raft.Role != RaftRole.Leader
            || Math.Max(_writes.Count, Math.Max(_reads.Count, _polls.Count)) >= MaxWaiting
        )
            answer(Redirect(ReplyCode.NotLeader));
        else if (request.Commit is { } command)
            Propose(now, command, answer);
        else if (request.Changes is { } watch && watch.AfterRevision <= State.Revision)
            _polls.Add((watch.Prefix, watch.AfterRevision, now + PollTime, answer));
        else
            _reads.Enqueue((Raft.BeginRead(), request, answer));
    }

    /// <summary>Takes a snapshot, which the next <see cref="Flush"/> writes.</summary>
    public void Compact()
    {
        var log = Raft.Log;
        if (Applied > log.Snapshot.Index)
            log.Compact(
                new Snapshot
                {
                    Index = Applied,
                    Term = log.TermAt(Applied),
                    Roster = log.RosterAt(Applied),
                    Data = State.ToImage(),
                },
                _options.MessageBytes / 2
            );
    }

    /// <summary>Verifies the log file, and rewrites a damaged one from memory. Returns the damage; null if there was none.</summary>
    /// <exception cref="IOException">As for <see cref="Flush"/>.</exception>
    public string? Repair()
    {
        var damage = _store.FindDamage();
        if (damage is not null)
            _store.Save(Raft.Log.TakeAll());
        return damage;
    }

    /// <summary>Writes the log, applies what is committed, answers requests, and returns the messages to send.</summary>
    /// <param name="sendEarly">Gets, before the write, the messages that need not wait for it. So the followers write while the leader does.</param>
    /// <exception cref="IOException">The disk refuses. Call <see cref="Close"/> and discard this replica.</exception>
    public List<RaftMessage> Flush(Instant now, Action<List<RaftMessage>>? sendEarly = null)
    {
        Raft.Tick(now);
        DropStaleRequests();
        var messages = Raft.TakeMessages();
        Raft.Replication?.Observe(now);
        if (sendEarly is not null && Raft.MaySendBeforeWrite)
        {
            sendEarly(messages.FindAll(message => message.Kind == RaftKind.Append));
            messages.RemoveAll(message => message.Kind == RaftKind.Append);
            // What is committed is on this disk already, so its callers need not wait for the next write.
            Apply();
        }
        if (Raft.Log.TakeUnsaved() is { } record)
            _store.Save(record);
        Apply();
        while (Raft.IsEstablished && _reads.TryPeek(out var read) && read.Round <= Raft.Replication!.MajorityRound)
            Read(now, read.Request, _reads.Dequeue().Answer);
        AnswerPolls(now);
        if (now >= _spaceProblemUntil)
            SpaceProblem = null;
        return messages;
    }

    /// <summary>Answers all waiting requests with a failure.</summary>
    public void Close()
    {
        while (_writes.TryDequeue(out var write))
            write.Answer(Redirect(ReplyCode.Uncertain));
        while (_reads.TryDequeue(out var read))
            read.Answer(Redirect(ReplyCode.NotLeader));
        _polls.ForEach(poll => poll.Answer(Redirect(ReplyCode.NotLeader)));
        _polls.Clear();
        _uncommittedBytes = 0;
    }

    /// <summary>The store and its keepers as the leader sees them. Only for a leader.</summary>
    public StoreStatus Describe(Instant now) =>
        new()
        {
            Term = Raft.Log.Term,
            Revision = State.Revision,
            OldestRevision = State.History.Floor,
            Keys = State.Count,
            SizeBytes = State.SizeBytes,
            Chosen =
            {
                (
                    State.Get(InfoLimits.ChosenKeepersKey) is { } choice
                        ? Roster.Parser.TryParse(choice.Value.Span)?.Keepers.Take(InfoLimits.MaxKeepers)
                        : null
                ) ?? [],
            },
            Keepers =
            {
                Raft.Log.Roster.Keepers.Select(keeper =>
                    Raft.Replication!.Find(keeper.Replica) is { } follower
                        ? DescribeFollower(keeper, follower, now)
                        : new KeeperStatus { Keeper = keeper, Leads = true }
                ),
            },
        };

    /// <summary>Hands leadership to the voter that answered last.</summary>
    public void StepAside(Instant now)
    {
        if (
            Raft.Replication is not null
            && Describe(now).Keepers.Where(it => !it.Leads && !it.Keeper.Learner).MinBy(it => it.SilentMs) is { } best
            && best.SilentMs < _options.ElectionTimeout.TotalMilliseconds
        )
        {
            Raft.Transfer(now, best.Keeper.Replica);
        }
    }

    private static string FullProblem(Command command) =>
        command.ByApplication
            ? $"The store is full for applications, which can fill it up to {InfoLimits.MaxStoreBytesForApps >> 20} MiB. Delete keys; see 'crux info list'."
            : $"The store is full: it holds at most {InfoLimits.MaxStoreBytes >> 20} MiB. Delete keys with 'crux info delete'.";

    private KeeperStatus DescribeFollower(Keeper keeper, Progress follower, Instant now) =>
        new()
        {
            Keeper = keeper,
            Behind = Math.Max(0, Raft.Commit - follower.Match),
            SilentMs = (long)(now - follower.HeardAt).TotalMilliseconds,
            Copying = follower.CatchUp.IsCopying,
            StalledMs = (long)follower.CatchUp.StalledFor(now).TotalMilliseconds,
            LaggingMs = (long)follower.CatchUp.LaggingFor(now).TotalMilliseconds,
        };

    private Reply Inspect(InspectRequest request)
    {
        var log = Raft.Log;
        var reply = new Reply
        {
            Code = ReplyCode.Ok,
            Index = log.LastIndex,
            LogTerm = log.LastTerm,
        };
        if (!request.Items)
            return reply;
        // All entries count: without a leader nobody knows which of the last ones were acknowledged.
        var state = new InfoState(log.Snapshot.Data, historyRevisions: 0);
        for (var index = log.Snapshot.Index + 1; index <= log.LastIndex; index++)
        {
            if (log[index].Command is { } command)
                state.Apply(index, command);
        }
        reply.Revision = state.Revision;
        reply.Items.AddRange(state.List(""));
        return reply;
    }

    private Reply Redirect(ReplyCode code) => new() { Code = code, Leader = Leader };

    // A request belongs to one term of leadership: in another term its index may hold another entry.
    private void DropStaleRequests()
    {
        var term = Raft.Role == RaftRole.Leader ? Raft.Log.Term : 0;
        if (term != _waitingTerm)
            Close();
        _waitingTerm = term;
    }

    private void Propose(Instant now, Command command, Action<Reply> answer)
    {
        if (InfoLimits.FindProblem(command) is { } problem)
        {
            answer(new Reply { Code = ReplyCode.Refused, Problem = problem });
            return;
        }
        if (!Raft.TakesProposals || _uncommittedBytes > MaxUncommittedBytes)
        {
            answer(Redirect(ReplyCode.NotLeader));
            return;
        }
        var bytes = command.CalculateSize() + EntryOverheadBytes;
        try
        {
            _store.Reserve(_uncommittedBytes + bytes + SpareBytes);
            SpaceProblem = null;
        }
        catch (IOException full)
        {
            (SpaceProblem, _spaceProblemUntil) = (full.Message, now + SpaceWarningTime);
            answer(
                new Reply
                {
                    Code = ReplyCode.NoSpace,
                    Problem = full.Message,
                    Leader = Leader,
                }
            );
            // At most once in a while, or leadership would circle when all disks are full.
            if (now >= _handOverAt)
            {
                _handOverAt = now + (10 * _options.ElectionTimeout);
                StepAside(now);
            }
            return;
        }
        _uncommittedBytes += bytes;
        _writes.Enqueue((Raft.Propose(command), bytes, answer));
    }

    private void Apply()
    {
        if (Applied < Raft.Log.Snapshot.Index)
            (State, Applied) = (
                new InfoState(Raft.Log.Snapshot.Data, _options.HistoryRevisions),
                Raft.Log.Snapshot.Index
            );
        while (Applied < Raft.Commit)
        {
            if (Raft.Log[++Applied].Command is not { } command)
                continue;
            var receipt = State.Apply(Applied, command);
            if (!_writes.TryPeek(out var write) || write.Index != Applied)
                continue;
            _uncommittedBytes -= _writes.Dequeue().Bytes;
            var problem = receipt.Code == ReplyCode.Refused ? FullProblem(command) : "";
            write.Answer(
                new Reply
                {
                    Code = receipt.Code,
                    Problem = problem,
                    Succeeded = receipt.Succeeded,
                    Revision = receipt.Revision,
                    Index = Applied,
                }
            );
        }
    }

    private void Read(Instant now, Request request, Action<Reply> answer)
    {
        if (request.Changes is { } watch)
        {
            _polls.Add((watch.Prefix, watch.AfterRevision, now + PollTime, answer));
            return;
        }
        var reply = new Reply
        {
            Code = ReplyCode.Ok,
            Index = Applied,
            Revision = State.Revision,
        };
        if (request.HasGet && State.Get(request.Get) is { } item)
            reply.Items.Add(item);
        else if (request.HasList)
            reply.Items.AddRange(State.List(request.List));
        else if (request.Status is not null)
            reply.Status = Describe(now);
        answer(reply);
    }

    private void AnswerPolls(Instant now)
    {
        var kept = 0;
        // Thousands of nodes may ask the same. Nobody changes a reply, so they can share it.
        var replies = new Dictionary<(string Prefix, long After), Reply>();
        for (var i = 0; i < _polls.Count; i++)
        {
            var poll = _polls[i];
            if (poll.After != State.Revision || now >= poll.Until)
            {
                if (!replies.TryGetValue((poll.Prefix, poll.After), out var reply))
                    replies[(poll.Prefix, poll.After)] = reply = State.History.Read(poll.Prefix, poll.After);
                if (reply.Code != ReplyCode.Ok || reply.Batches.Count > 0 || now >= poll.Until)
                {
                    poll.Answer(reply);
                    continue;
                }
                poll.After = reply.Revision;
            }
            _polls[kept++] = poll;
        }
        _polls.RemoveRange(kept, _polls.Count - kept);
    }
}
