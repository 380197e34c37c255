using Crux.Intent;
using Crux.Scheduling.Rollouts;

namespace Crux.Scheduling.Proctor;

/// <summary>Finds the rollouts that are not reverted only because the new image has written to its storage.</summary>
internal static class HaltedRollouts
{
    public static IEnumerable<Trouble> Find(ProctorSnapshot snapshot, string horde) =>
        from outcome in snapshot.Outcomes.Values
        where outcome.Rollout is { KeepsImage: true } && ServiceNames.IsIn(horde, outcome.Name)
        select new Trouble
        {
            Kind = "update-halted",
            Subject = outcome.Name,
            Service = outcome.Name,
            List = outcome.Versions!.Listed.List,
            Text = RolloutStates.DescribeHalt(outcome.Name, outcome.Rollout!),
            Advice = RolloutStates.WaysOn(outcome.Name, outcome.Rollout!.State),
        };
}
