using Crux.Store.Discovery;
using Crux.Store.Wire;
using Grpc.Core;

namespace Crux.Store.Keepers;

/// <summary>Carries out the steps of <see cref="KeeperChoice"/> while this node leads the store.</summary>
internal sealed class RosterDriver(
    KeeperDriver keeper,
    RaftTransport transport,
    InfoPeers peers,
    GroupInfoOptions options,
    MonotonicClock clock,
    InfoReporter reporter
)
{
    /// <summary>How many candidates are asked at once whether they run group info.</summary>
    private const int MaxProbes = 8;

    private static readonly TimeSpan RefusalPause = TimeSpan.FromSeconds(2);

    private readonly CandidatePauses _pauses = new();

    /// <summary>Adds what Raft does not know: which keepers will never answer again, and which can't write their logs.</summary>
    public StoreStatus MarkFaults(StoreStatus status)
    {
        var marked = status.Clone();
        foreach (var it in marked.Keepers)
        {
            it.Lost =
                !it.Leads
                && (
                    transport.IsLost(it.Keeper.Replica)
                    || peers.View.ShutOut.Contains(InfoPeers.IdOf(it.Keeper))
                    || IsReinstalled(it.Keeper)
                );
            it.DiskProblem = it.Leads ? keeper.View.DiskProblem : transport.DiskProblemOf(it.Keeper.Replica);
        }
        return marked;
    }

    /// <summary>Makes at most one change, and returns whether there was one to make.</summary>
    public async Task<bool> StepAsync(CancellationToken cancellationToken)
    {
        if (keeper.View is not { Status: { } status, Roster: { } roster })
            return false;
        var keepers = MarkFaults(status).Keepers;
        // Find starts to fetch a chosen node's key in a large flock.
        var chosen = status
            .Chosen.Select(it => (peers.Find(it) ?? peers.FindSuccessor(it))?.Id ?? InfoPeers.IdOf(it))
            .ToHashSet();
        var step =
            chosen.Count > 0
                ? KeeperChoice.Toward(chosen, keepers, Candidates(keepers), options)
                : KeeperChoice.Next(keepers, Candidates(keepers), options);
        if (step?.Add is not null)
        {
            var probed = KeeperChoice
                .Spread(keepers.Select(it => it.Keeper.Rack), Candidates(keepers))
                .Take(MaxProbes)
                .Prepend(step.Add)
                .Distinct()
                .ToList();
            var answers = await Task.WhenAll(
                probed.Select(member => TryAsync(member, () => peers.LocateAsync(member, cancellationToken)))
            );
            if (answers.Any(answer => answer is null))
                return true;
        }
        var others = roster.Keepers.Where(it => it.Replica != (step?.Promote ?? step?.Remove)?.Replica).ToList();
        if (
            step?.Add is { } node
            && await TryAsync(node, () => peers.EnlistAsync(node, cancellationToken)) is { } learner
        )
        {
            learner.Learner = true;
            if (others.TrueForAll(it => it.Replica != learner.Replica))
                Change(roster, [.. others, learner], () => reporter.LearnerAdded(learner.Name));
        }
        else if (step?.Promote is { } promoted)
        {
            Change(roster, [.. others, new Keeper(promoted) { Learner = false }], () =>
                reporter.Promoted(promoted.Name)
            );
        }
        else if (step is { GivesUp: true, Remove: { } stuck })
        {
            if (peers.Find(stuck) is { } member)
                _pauses.Pause(member, clock.Now() + CandidatePauses.AfterGivingUp);
            Change(roster, others, () => reporter.LearnerGivenUp(stuck.Name));
        }
        else if (step?.Remove is { } removed)
        {
            if (removed.Replica == keeper.View.Replica)
                keeper.Post((replica, now) => replica.StepAside(now));
            else
                Change(roster, others, () => reporter.Removed(removed.Name));
        }
        return step is not null || roster.Keepers.Any(it => it.Learner);
    }

    // At another address the namesake may be a second machine, so the keeper gets the usual time to return.
    private bool IsReinstalled(Keeper keeper) => peers.FindSuccessor(keeper)?.Address.ToString() == keeper.Address;

    private List<Member> Candidates(IEnumerable<KeeperStatus> keepers)
    {
        var taken = keepers.Where(it => !it.Lost).Select(it => InfoPeers.IdOf(it.Keeper)).ToHashSet();
        var free = peers.View.Members.Where(member =>
            member.Status == MemberStatus.Alive && !taken.Contains(member.Id)
        );
        return _pauses.Filter(free, clock.Now());
    }

    private void Change(Roster planned, List<Keeper> keepers, Action report) =>
        keeper.Post(
            (replica, now) =>
            {
                if (ReferenceEquals(replica.Raft.Log.Roster, planned) && replica.Raft.TryChangeRoster(now, keepers))
                    report();
            }
        );

    private async Task<T?> TryAsync<T>(Member member, Func<Task<T>> call)
        where T : class
    {
        try
        {
            return await call();
        }
        catch (RpcException)
        {
            lock (_pauses)
                _pauses.Pause(member, clock.Now() + RefusalPause);
            return null;
        }
    }
}
