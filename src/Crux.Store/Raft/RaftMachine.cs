using Crux.Machines;
using Crux.Store.Wire;
using Google.Protobuf;

namespace Crux.Store.Raft;

/// <summary>One Raft replica, with pre-vote, check-quorum, learners, single-step membership changes, leader transfer and read index.</summary>
/// <remarks>
/// It does no IO. After any inputs its owner calls <see cref="TakeMessages"/>, writes <see cref="RaftLog.TakeUnsaved"/> to disk,
/// and only then sends the messages and applies entries up to <see cref="Commit"/>. If the write fails, the owner discards the machine.
/// Only a leader may send appends and apply entries earlier; see <see cref="MaySendBeforeWrite"/>.
/// </remarks>
internal sealed class RaftMachine
{
    private readonly GroupInfoOptions _options;
    private readonly SeededRandom _random;
    private readonly HashSet<ulong> _votes = [];
    private List<RaftMessage> _outbox = [];
    private (long Term, long Index, List<byte> Data) _incoming = (0, 0, []);
    private Instant _leaderHeardAt;
    private (ulong Target, Instant Until) _transfer;
    private bool _heartbeatDue;

    public RaftMachine(ulong self, RaftLog log, GroupInfoOptions options, ulong seed, Instant now)
    {
        (Self, Log, _options, _random) = (self, log, options, new SeededRandom(seed));
        Commit = log.Snapshot.Index;
        // A pre-vote disturbs nobody, so the first one need not wait for an election timeout.
        NextDeadline = IsMajority([self]) ? now : now + _random.Next(options.HeartbeatPeriod / 2);
    }

    public ulong Self { get; }

    public RaftLog Log { get; }

    public RaftRole Role { get; private set; }

    /// <summary>The leader's replica; 0 if none is known.</summary>
    public ulong Leader { get; private set; }

    public long Commit { get; private set; }

    /// <summary>When <see cref="Tick"/> has work.</summary>
    public Instant NextDeadline { get; private set; }

    /// <summary>Null unless this replica leads.</summary>
    public Replication? Replication { get; private set; }

    /// <summary>Whether it leads and has committed an entry of its term, so that <see cref="Commit"/> covers all earlier terms.</summary>
    public bool IsEstablished => Role == RaftRole.Leader && Log.TermAt(Commit) == Log.Term;

    public bool TakesProposals => Role == RaftRole.Leader && _transfer.Target == 0;

    /// <summary>Whether the appends from <see cref="TakeMessages"/> may leave before the log is written (section 10.2.1 of the Raft thesis).</summary>
    /// <remarks>
    /// A leader that loses the write never leads this term again, provided that its term is on disk. And the commit index that it sends
    /// must not count its own unwritten entries, as that of a single voter does.
    /// </remarks>
    public bool MaySendBeforeWrite => Role == RaftRole.Leader && Log.IsSavedUpTo(Commit);

    public void Tick(Instant now)
    {
        if (now < NextDeadline)
            return;
        if (Replication is null)
        {
            Campaign(now, RaftRole.PreCandidate);
        }
        else if (now - Replication.MajorityHeardAt(now) > 2 * _options.ElectionTimeout)
        {
            Follow(now, Log.Term, 0);
        }
        else
        {
            if (now >= _transfer.Until)
                _transfer = default;
            (_heartbeatDue, NextDeadline) = (true, now + _options.HeartbeatPeriod);
        }
    }

    /// <summary>Starts an election soon, because the flock reports that the leader is gone.</summary>
    public void SuspectLeader(Instant now)
    {
        if (Role == RaftRole.Follower && Leader != 0)
            (Leader, NextDeadline) = (0, now + _random.Next(_options.HeartbeatPeriod / 2));
    }

    /// <summary>Appends a command and returns its index. Needs <see cref="TakesProposals"/>.</summary>
    public long Propose(Command command)
    {
        Log.Append(
            new LogEntry
            {
                Index = Log.LastIndex + 1,
                Term = Log.Term,
                Command = command,
            }
        );
        return Log.LastIndex;
    }

    /// <summary>Changes the roster. False while another change is uncommitted, or if it changes more than one voter or drops the leader.</summary>
    public bool TryChangeRoster(Instant now, IEnumerable<Keeper> keepers)
    {
        var roster = new Roster { Index = Log.LastIndex + 1, Keepers = { keepers } };
        var changed = VotersOf(roster).ToHashSet();
        changed.SymmetricExceptWith(VotersOf(Log.Roster));
        if (
            !IsEstablished
            || !TakesProposals
            || Log.Roster.Index > Commit
            || changed.Count > 1
            || changed.Contains(Self)
        )
            return false;
        Replication!.Track(now, roster);
        Log.Append(
            new LogEntry
            {
                Index = roster.Index,
                Term = Log.Term,
                Roster = roster,
            }
        );
        return true;
    }

    /// <summary>Hands leadership to a voter once that has all entries. Proposals are refused meanwhile, for one election timeout at most.</summary>
    public void Transfer(Instant now, ulong target)
    {
        if (TakesProposals && target != Self && VotersOf(Log.Roster).Contains(target))
            (_transfer, _heartbeatDue) = ((target, now + _options.ElectionTimeout), true);
    }

    /// <summary>Returns the round that a majority must answer before a read that arrived now may be served. Only for a leader.</summary>
    public long BeginRead()
    {
        _heartbeatDue = true;
        return Replication!.Round + 1;
    }

    public void Receive(Instant now, RaftMessage message)
    {
        if (message.To != Self || !AcceptTerm(now, message))
            return;
        switch (message.Kind)
        {
            case RaftKind.PreVote:
                var wouldVote = message.Term > Log.Term && IsUpToDate(message);
                Send(
                    new RaftMessage
                    {
                        Kind = RaftKind.PreVoteReply,
                        To = message.From,
                        Ok = wouldVote,
                        Term = wouldVote ? message.Term : Log.Term,
                    }
                );
                break;
            case RaftKind.Vote:
                AnswerVote(now, message);
                break;
            case RaftKind.PreVoteReply when Role == RaftRole.PreCandidate && message.Ok && message.Term == Log.Term + 1:
            case RaftKind.VoteReply when Role == RaftRole.Candidate && message.Ok:
                Count(now, message.From);
                break;
            case RaftKind.Append or RaftKind.Install when Role != RaftRole.Leader:
                Follow(now, message.Term, message.From);
                var reply = message.Kind == RaftKind.Append ? Append(message) : Install(message);
                (reply.To, reply.Round) = (message.From, message.Round);
                Send(reply);
                break;
            case RaftKind.AppendReply or RaftKind.InstallReply when Replication is not null:
                Replication.Receive(now, message);
                if (message.From == _transfer.Target && Replication.Find(message.From)?.Match == Log.LastIndex)
                    Send(new RaftMessage { Kind = RaftKind.TimeoutNow, To = message.From });
                break;
            case RaftKind.TimeoutNow when Role == RaftRole.Follower:
                Campaign(now, RaftRole.Candidate, transfer: true);
                break;
        }
    }

    /// <summary>Ends a batch of inputs, and returns the messages to send once the log is on disk.</summary>
    public List<RaftMessage> TakeMessages()
    {
        if (Replication is not null)
        {
            if (Replication.MajorityIndex is var index && index > Commit && Log.TermAt(index) == Log.Term)
                Commit = index;
            Replication.Send(Commit, _heartbeatDue);
        }
        var messages = _outbox;
        (_outbox, _heartbeatDue) = ([], false);
        return messages;
    }

    private static IEnumerable<ulong> VotersOf(Roster roster) =>
        roster.Keepers.Where(keeper => !keeper.Learner).Select(keeper => keeper.Replica);

    private bool IsMajority(HashSet<ulong> replicas) =>
        2 * VotersOf(Log.Roster).Count(replicas.Contains) > VotersOf(Log.Roster).Count();

    private bool IsUpToDate(RaftMessage request) =>
        request.LogTerm > Log.LastTerm || (request.LogTerm == Log.LastTerm && request.Index >= Log.LastIndex);

    private bool AcceptTerm(Instant now, RaftMessage message)
    {
        if (message.Term < Log.Term)
        {
            // The answer carries the newer term to a stale leader or candidate.
            if (message.Kind is RaftKind.Append or RaftKind.Install or RaftKind.PreVote)
                Send(new RaftMessage { Kind = RaftKind.PreVoteReply, To = message.From });
            return false;
        }
        var hasLeader = Role == RaftRole.Leader || (Leader != 0 && now - _leaderHeardAt < _options.ElectionTimeout);
        if (message.Kind is RaftKind.PreVote or RaftKind.Vote && hasLeader && !message.Transfer)
            return false;
        var isHypothetical = message.Kind == RaftKind.PreVote || (message.Kind == RaftKind.PreVoteReply && message.Ok);
        if (message.Term > Log.Term && !isHypothetical)
            Follow(now, message.Term, 0);
        return true;
    }

    private void Follow(Instant now, long term, ulong leader)
    {
        if (term > Log.Term)
            Log.SetVote(term, 0);
        (Role, Leader, Replication, _transfer, _leaderHeardAt) = (RaftRole.Follower, leader, null, default, now);
        NextDeadline = now + _options.ElectionTimeout + _random.Next(_options.ElectionTimeout);
    }

    private void Campaign(Instant now, RaftRole role, bool transfer = false)
    {
        Follow(now, Log.Term, 0);
        if (!VotersOf(Log.Roster).Contains(Self))
            return;
        Role = role;
        var (kind, term) = (role == RaftRole.Candidate ? RaftKind.Vote : RaftKind.PreVote, Log.Term + 1);
        if (role == RaftRole.Candidate)
            Log.SetVote(term, Self);
        else
            NextDeadline = now + (_options.HeartbeatPeriod / 2) + _random.Next(_options.HeartbeatPeriod);
        foreach (var voter in VotersOf(Log.Roster).Where(voter => voter != Self))
            Send(
                new RaftMessage
                {
                    Kind = kind,
                    To = voter,
                    Term = term,
                    Index = Log.LastIndex,
                    LogTerm = Log.LastTerm,
                    Transfer = transfer,
                }
            );
        _votes.Clear();
        Count(now, Self);
    }

    private void Count(Instant now, ulong voter)
    {
        _votes.Add(voter);
        if (!IsMajority(_votes))
            return;
        if (Role == RaftRole.PreCandidate)
        {
            Campaign(now, RaftRole.Candidate);
            return;
        }
        (Role, Leader, NextDeadline) = (RaftRole.Leader, Self, now + _options.HeartbeatPeriod);
        Replication = new Replication(Self, Log, _options, Send);
        Replication.Track(now, Log.Roster);
        Log.Append(new LogEntry { Index = Log.LastIndex + 1, Term = Log.Term });
    }

    private void AnswerVote(Instant now, RaftMessage request)
    {
        var granted = (Log.Vote == 0 || Log.Vote == request.From) && IsUpToDate(request);
        if (granted)
        {
            Log.SetVote(Log.Term, request.From);
            Follow(now, Log.Term, 0);
        }
        Send(
            new RaftMessage
            {
                Kind = RaftKind.VoteReply,
                To = request.From,
                Ok = granted,
            }
        );
    }

    private RaftMessage Append(RaftMessage request)
    {
        if (request.Index < Commit)
            return Matched(Commit);
        if (Log.TermAt(request.Index) != request.LogTerm)
        {
            // Skip the whole conflicting term, so that the leader needs one retry for each term.
            var (retry, conflicting) = (Math.Min(request.Index - 1, Log.LastIndex), Log.TermAt(request.Index));
            while (retry > Commit && Log.TermAt(retry) == conflicting)
                retry--;
            return new RaftMessage { Kind = RaftKind.AppendReply, Index = Math.Max(retry, 0) };
        }
        var last = request.Index;
        foreach (var entry in request.Entries.TakeWhile(entry => entry.Index == last + 1))
        {
            if (Log.TermAt(++last) != entry.Term)
                Log.Append(entry);
        }
        Commit = Math.Max(Commit, Math.Min(request.Commit, last));
        return Matched(last);
    }

    private RaftMessage Install(RaftMessage request)
    {
        if (request.Snapshot is not { Roster: not null } part || part.Index <= Commit)
            return Matched(Commit);
        // Entries behind a matching one may have been acknowledged, so they must stay.
        if (Log.TermAt(part.Index) == part.Term)
            return Matched(Commit = part.Index);
        if ((_incoming.Term, _incoming.Index) != (request.Term, part.Index))
            _incoming = (request.Term, part.Index, []);
        if (request.Offset == _incoming.Data.Count)
        {
            _incoming.Data.AddRange(part.Data.Span);
            if (request.Ok)
            {
                Log.Install(
                    new Snapshot
                    {
                        Index = part.Index,
                        Term = part.Term,
                        Roster = part.Roster,
                        Data = UnsafeByteOperations.UnsafeWrap(_incoming.Data.ToArray()),
                    }
                );
                _incoming = (0, 0, []);
                return Matched(Commit = part.Index);
            }
        }
        return new RaftMessage
        {
            Kind = RaftKind.InstallReply,
            Index = part.Index,
            Offset = _incoming.Data.Count,
            Ok = !part.Data.IsEmpty,
        };
    }

    private static RaftMessage Matched(long index) =>
        new()
        {
            Kind = RaftKind.AppendReply,
            Ok = true,
            Index = index,
        };

    private void Send(RaftMessage message)
    {
        message.From = Self;
        if (message.Term == 0)
            message.Term = Log.Term;
        _outbox.Add(message);
    }
}
