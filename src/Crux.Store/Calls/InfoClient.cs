using System.Runtime.CompilerServices;
using Crux.Plumbing;
using Crux.Services;
using Crux.Store.Discovery;
using Crux.Store.Keepers;
using Crux.Store.Wire;
using Grpc.Core;

namespace Crux.Store.Calls;

/// <summary>Takes a request to the store's leader, and retries through elections.</summary>
internal sealed class InfoClient(
    InfoSession session,
    GroupInfoOptions options,
    MonotonicClock clock,
    ChangeSignal changed
)
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(10),
        LongestPause = TimeSpan.FromMilliseconds(320);

    /// <summary>With less time left no attempt starts, since one that is cut short would make a write's outcome unknown.</summary>
    private static readonly TimeSpan ShortestAttempt = TimeSpan.FromMilliseconds(200);

    private readonly Lock _gate = new();
    private long _applied;

    /// <summary>Returns a reply with the code Ok, or throws <see cref="GroupInfoException"/>.</summary>
    public async Task<Reply> AskAsync(Request request, Instant deadline, CancellationToken cancellationToken)
    {
        request = new Request(request) { Flock = session.Peers.Flock, Store = session.Births.Birth!.Store };
        lock (_gate)
            request.Commit?.AfterIndex = _applied;
        var (isUncertain, problem) = (false, "No majority of the store nodes answered. See 'crux info status'.");
        for (var pause = TimeSpan.Zero; clock.Now() < deadline && !session.Ended.IsCancellationRequested; )
        {
            var change = changed.Next;
            if (session.Locator.Leader is null)
                await SearchAsync(deadline, cancellationToken);
            var reply = await AttemptAsync(request, deadline, cancellationToken);
            switch (reply.Code)
            {
                case ReplyCode.Ok:
                    lock (_gate)
                        _applied = Math.Max(_applied, reply.Index);
                    return reply;
                case ReplyCode.Refused:
                    throw new GroupInfoException(InfoFault.Refused, reply.Problem);
                case ReplyCode.Compacted:
                    throw GroupInfoException.Compacted(request.Changes?.AfterRevision ?? 0, reply.Revision);
                case ReplyCode.Expired when isUncertain:
                    deadline = Instant.Zero;
                    continue;
                case ReplyCode.Expired:
                    request = request.Clone();
                    request.Commit.AfterIndex = reply.Index;
                    continue;
                case ReplyCode.NoSpace:
                    problem =
                        $"The disk of the store's leader {reply.Leader?.Name} has no room: {reply.Problem.TrimEnd('.')}. Free space there.";
                    break;
                case not ReplyCode.NotLeader:
                    isUncertain |= request.Commit is not null;
                    break;
            }
            session.Locator.Suggest(reply.Leader);
            // Every node may have a watch, and they all break together. Their handshakes must not hold up the keepers' election.
            if (request.Changes is not null && session.Keeper.View.Replica == 0)
                await Task.Delay(Stagger.RetryDelayOf(session.Peers.View), clock.Time, cancellationToken);
            await ChangeSignal.WaitAsync(
                change,
                pause < Until(deadline) ? pause : Until(deadline),
                clock,
                cancellationToken
            );
            pause = TimeSpan.FromTicks(Math.Clamp(2 * pause.Ticks, FirstPause.Ticks, LongestPause.Ticks));
        }
        throw GroupInfoException.Unanswered(request.Commit is not null, isUncertain, problem);
    }

    /// <summary>Polls for changes until the session ends.</summary>
    public async IAsyncEnumerable<Batch> FollowAsync(
        string prefix,
        long after,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        while (!session.Ended.IsCancellationRequested)
        {
            Reply reply;
            try
            {
                reply = await AskAsync(
                    new Request
                    {
                        Changes = new WatchRequest { Prefix = prefix, AfterRevision = after },
                    },
                    clock.Now() + options.CallTimeout,
                    cancellationToken
                );
            }
            catch (GroupInfoException problem) when (problem.Fault == InfoFault.Unavailable)
            {
                // A watch waits for as long as the keepers are away.
                continue;
            }
            foreach (var batch in reply.Batches)
                yield return batch;
            after = reply.Revision;
        }
    }

    private TimeSpan Until(Instant deadline) => TimeSpan.FromTicks(Math.Max(0, (deadline - clock.Now()).Ticks));

    private async Task SearchAsync(Instant deadline, CancellationToken cancellationToken)
    {
        var search = session.Locator.SearchAsync(session.Ended);
        await ChangeSignal.WaitAsync(search, Until(deadline), clock, cancellationToken);
    }

    private async Task<Reply> AttemptAsync(Request request, Instant deadline, CancellationToken cancellationToken)
    {
        var left = Until(deadline);
        if (
            left < ShortestAttempt
            || session.Locator.Leader is not { } leader
            || session.Peers.Find(leader) is not { } member
        )
            return new Reply { Code = ReplyCode.NotLeader };
        // A write leaves time for a retry at another leader. A large listing may need all the time.
        var limit =
            request.Changes is not null ? Replica.PollTime + InfoPeers.CallLimit
            : request.HasList || left < options.CallTimeout / 2 ? left
            : options.CallTimeout / 2;
        using var attempt = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, session.Ended);
        attempt.CancelAfter(limit);
        try
        {
            var call =
                member.Id == session.Peers.View.Self
                    ? session.AskAsync(request, attempt.Token)
                    : session.Peers.AskAsync(member, request, limit, attempt.Token);
            // A leader that froze never answers, so the call ends soon after this node learns of another.
            for (var change = changed.Next; !call.IsCompleted; change = changed.Next)
            {
                if (session.Keeper.View.Leader is { } newer && newer.Replica != leader.Replica)
                {
                    attempt.CancelAfter(LongestPause);
                    break;
                }
                await Task.WhenAny(call, change);
            }
            return await call;
        }
        catch (RpcException problem) when (InfoPeers.IsUnconnected(problem))
        {
            _ = session.Locator.ProbeLeaderAsync();
            return new Reply { Code = ReplyCode.NotLeader };
        }
        catch (Exception problem) when (problem is RpcException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return new Reply { Code = ReplyCode.Uncertain };
        }
    }
}
