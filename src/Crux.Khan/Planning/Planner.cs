using Crux.Khan.Model;

namespace Crux.Khan.Planning;

/// <summary>Decides on which node each instance should run. The same input gives the same plan, and an instance stays where it is for as long as its rules allow.</summary>
public static class Planner
{
    /// <summary>One plan for each service, each after those that it depends on.</summary>
    public static IReadOnlyList<ServicePlan> Plan(PlanInput input)
    {
        var nodes = new NodeTable(input.Nodes);
        var sets = new SetEvaluator(nodes);
        var present = input.Present.Where(slot => nodes.Has(slot.Node)).ToLookup(slot => slot.Service);
        var refusals = input.Refusals.Where(refusal => nodes.Has(refusal.Node)).ToLookup(refusal => refusal.Service, refusal => (nodes.IndexOf(refusal.Node), refusal.Reason));
        var bound = input.Bound.ToLookup(it => it.Slot.Service);
        var services = ServiceOrder.ForPlanning(input.Services);
        var usedByHorde = new Dictionary<string, Resources>();

        // What runs reserves its resources first, so that a new service can't push out one that comes later in the order.
        foreach (var service in services)
            Reserve(service, 1);
        foreach (var (node, reserved) in input.Unplanned.Where(instance => nodes.Has(instance.Node)))
            nodes.Reserve(nodes.IndexOf(node), reserved, 1);
        var plans = new List<ServicePlan>(services.Count);
        var movesLeft = input.MaxRebalanceMoves;
        foreach (var service in services)
        {
            Reserve(service, -1);
            // A lowered quota must not keep a running instance from moving.
            var room = service.Quota is { } quota
                ? Math.Max(present[service.Name].DistinctBy(slot => slot.Index).Count(), quota.RoomFor(service.Program, usedByHorde.GetValueOrDefault(HordeNames.HordeOf(service.Name))))
                : int.MaxValue;
            var plan = new ServicePlanner(service, nodes, sets, refusals[service.Name], service.Program.Volumes.Count > 0 ? bound[service.Name] : []) { Room = room }.Plan(present[service.Name], movesLeft);
            Charge(service, plan.Slots.Count);
            movesLeft -= plan.Rebalanced;
            sets.Remember(plan);
            plans.Add(plan);
        }
        return plans;

        void Reserve(Service service, int sign)
        {
            foreach (var slot in present[service.Name].DistinctBy(slot => slot.Index))
            {
                nodes.Reserve(nodes.IndexOf(slot.Node), input.Outdated.GetValueOrDefault(slot, service.Program), sign);
                Charge(service, sign);
            }
        }

        void Charge(Service service, int count)
        {
            if (service.Quota is not null && HordeNames.HordeOf(service.Name) is var horde)
                usedByHorde[horde] = usedByHorde.GetValueOrDefault(horde).Plus(service.Program, count);
        }
    }
}
