using Crux.Store.Wire;
using Google.Protobuf;

namespace Crux.Store.Raft;

/// <summary>The leader's side of one term: it sends entries and snapshots, and counts the answers.</summary>
internal sealed class Replication(ulong self, RaftLog log, GroupInfoOptions options, Action<RaftMessage> send)
{
    private readonly SortedDictionary<ulong, Progress> _followers = [];

    /// <summary>The newest read round that was sent.</summary>
    public long Round { get; private set; }

    /// <summary>The highest index that a majority has, if the leader's own log is on disk.</summary>
    public long MajorityIndex => OfMajority(log.LastIndex, follower => follower.Match);

    /// <summary>The newest read round that a majority has answered.</summary>
    public long MajorityRound => OfMajority(Round, follower => follower.Round);

    public Instant MajorityHeardAt(Instant now) => new(OfMajority(now.Ticks, follower => follower.HeardAt.Ticks));

    public Progress? Find(ulong replica) => _followers.GetValueOrDefault(replica);

    /// <summary>Starts and stops tracking followers to match the log's roster. Call it before the entry that they should get first is appended.</summary>
    public void Track(Instant now, Roster roster)
    {
        foreach (var gone in _followers.Keys.Except(roster.Keepers.Select(keeper => keeper.Replica)).ToList())
            _followers.Remove(gone);
        foreach (var keeper in roster.Keepers.Where(keeper => keeper.Replica != self))
            _followers.TryAdd(keeper.Replica, new Progress(log, now));
    }

    /// <summary>Updates each follower's <see cref="CatchUp"/>.</summary>
    public void Observe(Instant now)
    {
        foreach (var follower in _followers.Values)
            follower.CatchUp.Observe(now);
    }

    /// <summary>Sends new entries to every follower that is ready for them. A heartbeat also reaches the others, and starts a read round.</summary>
    public void Send(long commit, bool heartbeat)
    {
        if (heartbeat)
            Round++;
        foreach (var (replica, follower) in _followers)
        {
            var hasWork = !follower.IsWaiting && follower.Next <= log.LastIndex;
            if (!hasWork && !heartbeat)
                continue;
            var message = follower.Next > log.BaseIndex ? Entries(follower, hasWork) : SnapshotPart(follower, hasWork);
            (message.To, message.Commit, message.Round) = (replica, commit, Round);
            follower.IsWaiting |= hasWork;
            send(message);
        }
    }

    public void Receive(Instant now, RaftMessage reply)
    {
        if (Find(reply.From) is not { } follower || reply.Index > log.LastIndex)
            return;
        follower.HeardAt = now;
        follower.Round = Math.Max(follower.Round, reply.Round);
        if (reply.Kind == RaftKind.InstallReply)
        {
            // An answer to a repeated part brings no news, and must not start a second stream of parts.
            if (
                follower.Snapshot is { } snapshot
                && snapshot.Index == reply.Index
                && (reply.Offset != follower.Offset || !reply.Ok)
            )
                (follower.Offset, follower.IsWaiting) = (Math.Clamp(reply.Offset, 0, snapshot.Data.Length), false);
        }
        else if (reply.Ok)
        {
            follower.Match = Math.Max(follower.Match, reply.Index);
            if (reply.Index >= follower.Next - 1)
                (follower.Next, follower.IsWaiting, follower.Snapshot) = (reply.Index + 1, false, null);
        }
        else if (reply.Index + 1 < follower.Next)
        {
            (follower.Next, follower.IsWaiting) = (reply.Index + 1, false);
            follower.Match = Math.Min(follower.Match, reply.Index);
        }
    }

    private RaftMessage Entries(Progress follower, bool withData)
    {
        var message = new RaftMessage
        {
            Kind = RaftKind.Append,
            Index = follower.Next - 1,
            LogTerm = log.TermAt(follower.Next - 1),
        };
        for (var bytes = 0; withData && follower.Next <= log.LastIndex && bytes < options.MessageBytes; follower.Next++)
        {
            message.Entries.Add(log[follower.Next]);
            bytes += log[follower.Next].CalculateSize();
        }
        return message;
    }

    private RaftMessage SnapshotPart(Progress follower, bool withData)
    {
        if (follower.Snapshot is null || follower.Offset == 0)
            (follower.Snapshot, follower.Offset) = (log.Snapshot, 0);
        var whole = follower.Snapshot;
        var length = withData ? Math.Min(options.MessageBytes, whole.Data.Length - follower.Offset) : 0;
        var data = UnsafeByteOperations.UnsafeWrap(whole.Data.Memory.Slice(follower.Offset, length));
        return new RaftMessage
        {
            Kind = RaftKind.Install,
            Snapshot = new Snapshot
            {
                Index = whole.Index,
                Term = whole.Term,
                Roster = whole.Roster,
                Data = data,
            },
            Offset = follower.Offset,
            Ok = follower.Offset + length == whole.Data.Length,
        };
    }

    private long OfMajority(long own, Func<Progress, long> read)
    {
        var values = log
            .Roster.Keepers.Where(keeper => !keeper.Learner)
            .Select(keeper => keeper.Replica == self ? own : read(_followers[keeper.Replica]))
            .ToList();
        values.Sort();
        return values[(values.Count - 1) / 2];
    }
}
