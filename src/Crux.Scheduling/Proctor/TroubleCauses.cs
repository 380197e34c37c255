using Crux.Khan.Planning;
using Crux.Scheduling.Changes;
using Crux.Scheduling.Replication;
using Crux.Scheduling.Volumes;
using Google.Protobuf;

namespace Crux.Scheduling.Proctor;

/// <summary>Says what each trouble may follow from, so that one cause gives one alert, and a drain gives none.</summary>
internal static class TroubleCauses
{
    /// <summary>A trouble names no further nodes.</summary>
    private const int MaxNodes = 8;

    public static void AddTo(PlacementState state, ProctorSnapshot snapshot)
    {
        var situation = snapshot.Situation;
        if (!situation.Intent.Lists.IsEmpty)
            state.Missing = new() { Nodes = { ListMissing(situation) } };
        foreach (var trouble in state.Troubles)
        {
            if (snapshot.Outcomes.GetValueOrDefault(trouble.Service) is not { Versions.Effective: { } service } outcome)
                continue;
            trouble.List = service.List;
            if (ReplicatedFolder.Find(trouble.Subject, situation.Intent, situation.Book) is { } folder)
            {
                AddTo(trouble, folder, situation);
            }
            else if (trouble.Kind is "service-short" or "job-failed")
            {
                trouble.Nodes.AddRange(NodesOf(outcome, service.List, situation).Distinct().Take(MaxNodes));
                trouble.Prerequisites.AddRange(service.Statement.After.Select(it => it.Service));
            }
        }
    }

    private static IEnumerable<AbsentNode> ListMissing(Situation situation) =>
        situation
            .Book.Away.Select(id => (Id: id, situation.Book.Nodes[id].Inventory.Name))
            .Concat(situation.Absent.Select(it => (Id: it.Node, it.Record.Name)))
            .Select(it => new AbsentNode { NodeId = ByteString.CopyFrom(it.Id.ToArray()), Node = it.Name });

    private static void AddTo(Trouble trouble, ReplicatedFolder folder, Situation situation)
    {
        if (trouble.Kind is not ("copy-lost" or "copy-missing" or "no-failover"))
            return;
        NodeId[] nodes = [folder.Primary, folder.Secondary];
        trouble.Nodes.AddRange(
            nodes.Where(it => !folder.IsConnected(it) || situation.Intent.Drains.ContainsKey(it)).Select(folder.NameOf)
        );
        // The copy catches up by itself, as after a reboot.
        trouble.Changing =
            trouble.Kind != "no-failover"
            && nodes.All(it => ReplicaText.StateOf(folder, it) is not (CopyStates.Away or CopyStates.Failed));
    }

    private static IEnumerable<string> NodesOf(ServiceOutcome outcome, string list, Situation situation)
    {
        // An instance that crashes is at fault itself, whatever else is missing.
        if (situation.Health[outcome.Name].Crashing.Count > 0)
            return [];
        var away = situation
            .Book.InstancesOf(outcome.Name)
            .Where(it => situation.Book.Away.Contains(it.Node))
            .Select(it => situation.Book.Nodes[it.Node].Inventory.Name);
        if (outcome.Plan is not { } plan || (plan.Unplaced == 0 && outcome.WaitsFor.Length == 0))
            return away;
        var lost = situation.Absent.Where(it => it.MayRun(list)).OrderByDescending(it => it.Since);
        var hasLostRoom =
            plan.Unplaced > 0 && plan.Rules.Any(it => it is { Rule: ServicePlan.DrainingRule, Removed: > 0 });
        return [.. away, .. lost.Select(it => it.Record.Name), .. hasLostRoom ? situation.Intent.Drains.Values : []];
    }
}
