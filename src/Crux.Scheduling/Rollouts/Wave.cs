using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Machines.Registry;
using Crux.Scheduling.Services;

namespace Crux.Scheduling.Rollouts;

/// <summary>Which indexes of a service may run the new version at this step of a rollout. The others keep what they have.</summary>
/// <param name="Approved">Their new instance becomes active as soon as it serves.</param>
/// <param name="OnTrial">Their new instance gets a share of the calls, and the old one stays.</param>
/// <param name="Size">How many may be replaced at a time.</param>
internal sealed record Wave(HashSet<int> Approved, HashSet<int> OnTrial, int Size, Acknowledgements Reeves)
{
    private enum Rank
    {
        Active,
        Started,
        Permitted,
        Exclusive,
        NotServing,
        Superseded,
        Other,
        Moving,
    }

    /// <summary>What replaces a lost instance outside the wave; null if nothing does.</summary>
    public ListedService? Fallback { get; init; }

    /// <summary>Whether the earlier waves are complete, and this one has all its indexes.</summary>
    public bool IsFull { get; private init; }

    /// <summary>Whether it gets no further index, because a dependency comes first.</summary>
    public bool AwaitsOthers { get; private init; }

    /// <summary>The way back to a version that has worked: no trials.</summary>
    public static Wave Unguarded(ServiceFacts facts, Acknowledgements reeves) =>
        new(
            [.. facts.Plan.Slots.Select(slot => slot.Index)],
            [],
            facts.Policy.Steps[^1].SizeOf(facts.Plan.Wanted),
            reeves
        );

    /// <param name="hasFailed">Ends the trials at once, before the revert is stored.</param>
    public static Wave Guarded(ServiceFacts facts, RolloutRecord record, bool hasFailed, Acknowledgements reeves)
    {
        var ranked = facts
            .Plan.Slots.Select(slot => (slot.Index, Rank: RankOf(facts, slot.Index), Newcomer: facts.Newcomer(slot)))
            .OrderBy(it => (it.Rank, it.Newcomer?.Assignment.Epoch, it.Newcomer?.Assignment.Serial, it.Index))
            .ToList();
        var (passed, limit) = (
            facts.Policy.UpdatedAfter(record.Wave, ranked.Count),
            facts.Policy.UpdatedAfter(record.Wave + 1, ranked.Count)
        );
        var approved = ranked
            .Take(Math.Max(hasFailed ? 0 : passed, ranked.Count(it => it.Rank == Rank.Active)))
            .ToList();
        var awaitsOthers = facts.Order.Unmet is not null;
        var isFull =
            !hasFailed
            && !awaitsOthers
            && !record.Paused
            && approved.TrueForAll(it => it.Newcomer is { IsReady: true } && facts.At(it.Index).All(facts.IsNew));
        // Once the rollout has begun, no fallback can take the place of an exclusive instance.
        var needsNew =
            !(awaitsOthers && record.Wave == 0)
            && facts.Versions.Runnable.Any(it => it.Statement.Program.IsExclusive)
            && facts.Instances.All(it => facts.IsNew(it) || facts.IsDraining(it.Node));
        var onTrial = ranked
            .Take(hasFailed ? 0 : limit)
            .Skip(approved.Count)
            .Where(it => isFull || needsNew || it.Rank == Rank.Started);
        // No fallback can take the place of an instance whose storage the new image has changed.
        var converted = ranked
            .Skip(approved.Count)
            .Where(it => facts.Writers.HasWrittenAt(it.Index) && facts.At(it.Index).All(facts.IsNew));
        return new(
            [.. approved.Select(it => it.Index)],
            [.. onTrial.Concat(converted).Select(it => it.Index)],
            Math.Max(1, limit - passed),
            reeves
        )
        {
            IsFull = isFull,
            AwaitsOthers = awaitsOthers,
        };
    }

    public bool Includes(int index) => Approved.Contains(index) || OnTrial.Contains(index);

    private static Rank RankOf(ServiceFacts facts, int index)
    {
        var present = facts.At(index).ToList();
        return present.Exists(it => facts.IsNew(it) && it.Stage == TrafficStage.Active) ? Rank.Active
            : present.Exists(it => facts.IsNew(it) && !facts.IsDraining(it.Node)) ? Rank.Started
            : facts.Envoy?.IsOpen(index) == true ? Rank.Permitted
            : present.Exists(it => it.Assignment.Exclusive) ? Rank.Exclusive
            // Last, because a trial would keep the old instance on its node.
            : present.Exists(it => facts.IsDraining(it.Node) || it.State == InstanceStates.Unknown) ? Rank.Moving
            : !present.Exists(it => it.IsReady) ? Rank.NotServing
            : present.Exists(it => it.Assignment.Digest != facts.Versions.Previous?.Digest) ? Rank.Superseded
            : Rank.Other;
    }
}
