using Crux.Store.Discovery;
using Crux.Store.Raft;
using Crux.Store.Wire;

namespace Crux.Store.Keepers;

/// <summary>Decides which nodes keep the store: 1, 3 or 5, spread over racks, unless the operator has chosen them.</summary>
internal static class KeeperChoice
{
    public static int CountFor(int nodes) =>
        nodes >= 5 ? 5
        : nodes >= 3 ? 3
        : 1;

    /// <summary>The candidates in the order in which to add them: each is from the rack that has the fewest keepers by then. Ties keep their order.</summary>
    public static IEnumerable<Member> Spread(IEnumerable<string> usedRacks, IEnumerable<Member> candidates)
    {
        var used = usedRacks.CountBy(rack => rack).ToDictionary();
        for (
            var rest = candidates.ToList();
            rest.MinBy(member => used.GetValueOrDefault(member.Rack)) is { } next;
            rest.Remove(next)
        )
        {
            used[next.Rack] = used.GetValueOrDefault(next.Rack) + 1;
            yield return next;
        }
    }

    /// <summary>The next change; null if there is none to make now.</summary>
    /// <param name="keepers">As the leader sees them.</param>
    /// <param name="candidates">Nodes that could get a new replica.</param>
    public static RosterStep? Next(
        IReadOnlyList<KeeperStatus> keepers,
        IReadOnlyList<Member> candidates,
        GroupInfoOptions options
    )
    {
        if (GiveUp(keepers, options) is { } givingUp)
            return givingUp;
        var (isGone, isReady) = TestsOf(options);

        var voters = keepers.Where(it => !it.Keeper.Learner).ToList();
        var learners = keepers.Where(it => it.Keeper.Learner).ToList();
        var staying = voters.Where(it => !isGone(it)).ToList();
        if (learners.Find(isGone) is { } goneLearner)
            return new(Remove: goneLearner.Keeper);
        // Three voters never shrink: two tolerate no failure either, and the third may come back.
        var target = Math.Max(CountFor(staying.Count + learners.Count + candidates.Count), voters.Count > 1 ? 3 : 1);
        var racks = staying.Select(it => it.Keeper.Rack).ToList();
        if (voters.Count > target && voters.Find(isGone) is { } gone)
            return new(Remove: gone.Keeper);
        if (voters.Count > target)
            return voters.TrueForAll(isReady)
                ? new(Remove: voters.MaxBy(it => (racks.Count(rack => rack == it.Keeper.Rack), !it.Leads))!.Keeper)
                : null;

        bool Improves(string rack) =>
            racks.Count(it => it == rack) + 1 < racks.CountBy(it => it).Max(count => count.Value);
        var best = Spread(racks.Concat(learners.Select(it => it.Keeper.Rack)), candidates).FirstOrDefault();
        if (
            best is not null
            && (
                staying.Count + learners.Count < target
                || (learners.Count == 0 && voters.TrueForAll(isReady) && Improves(best.Rack))
            )
        )
            return new(Add: best);
        if (learners.Count == 0)
            return null;
        if (staying.Count >= target && !Improves(learners[0].Keeper.Rack))
            return new(Remove: learners[0].Keeper);
        // Two voters are worse than one, so a single voter waits until both learners are ready.
        return learners.FindAll(isReady).Count >= (voters.Count == 1 ? 2 : 1)
            ? new(Promote: learners.Find(isReady)!.Keeper)
            : null;
    }

    /// <summary>The next change towards the nodes that the operator chose. Another node stands in for one that is gone, until it returns.</summary>
    public static RosterStep? Toward(
        IReadOnlySet<NodeId> chosen,
        IReadOnlyList<KeeperStatus> keepers,
        IReadOnlyList<Member> candidates,
        GroupInfoOptions options
    )
    {
        if (GiveUp(keepers, options) is { } givingUp)
            return givingUp;
        var (isGone, isReady) = TestsOf(options);
        bool IsChosen(KeeperStatus it) => chosen.Contains(InfoPeers.IdOf(it.Keeper));

        var voters = keepers.Where(it => !it.Keeper.Learner).ToList();
        var staying = voters.FindAll(it => !isGone(it));
        if (keepers.FirstOrDefault(it => it.Keeper.Learner) is { } learner)
            return isGone(learner) || (!IsChosen(learner) && staying.Count >= chosen.Count)
                    ? new(Remove: learner.Keeper)
                : isReady(learner) ? new(Promote: learner.Keeper)
                : null;
        if (candidates.FirstOrDefault(member => chosen.Contains(member.Id)) is { } wanted)
            return new(Add: wanted);
        if (voters.Count <= chosen.Count)
            return
                staying.Count < chosen.Count
                && Spread(staying.Select(it => it.Keeper.Rack), candidates).FirstOrDefault() is { } standIn
                ? new(Add: standIn)
                : null;
        var surplus = voters.MinBy(it => (!isGone(it), IsChosen(it), isReady(it), it.Leads))!;
        // The voters that remain must have a majority that answers.
        return 2 * voters.Count(it => !ReferenceEquals(it, surplus) && isReady(it)) > voters.Count - 1
            ? new(Remove: surplus.Keeper)
            : null;
    }

    /// <summary>Removes a learner that does not catch up, because it holds the place that another node could take.</summary>
    private static RosterStep? GiveUp(IReadOnlyList<KeeperStatus> keepers, GroupInfoOptions options)
    {
        // A lost replica says nothing about its node, which may join again at once.
        var learners = keepers.Where(it => it.Keeper.Learner && !it.Lost);
        var stuck = learners.FirstOrDefault(it =>
            Math.Max(it.StalledMs, it.LaggingMs) > options.GiveUpAfter.TotalMilliseconds
        );
        return stuck is null ? null : new(Remove: stuck.Keeper) { GivesUp = true };
    }

    // A voter that lacks the snapshot or does not append raises the majority, and can't help to reach it.
    private static bool KeepsUp(KeeperStatus keeper, GroupInfoOptions options) =>
        !keeper.Copying
        && keeper.Behind <= CatchUp.CaughtUpEntries
        && keeper.StalledMs < options.ElectionTimeout.TotalMilliseconds;

    private static (Predicate<KeeperStatus> Gone, Predicate<KeeperStatus> Ready) TestsOf(GroupInfoOptions options) =>
        (
            it => it.Lost || it.SilentMs > options.ReplaceAfter.TotalMilliseconds,
            it => !it.Lost && it.SilentMs < options.ElectionTimeout.TotalMilliseconds && KeepsUp(it, options)
        );
}
