using Crux.Khan.Model;

namespace Crux.Khan.Planning;

/// <summary>
/// Decides on which node each instance should run.
/// The same input gives the same plan, and an instance stays where it is for as long as its rules allow.
/// </summary>
public static class Planner
{
    /// <summary>One plan for each service, each after those that it depends on.</summary>
    public static IReadOnlyList<ServicePlan> Plan(PlanInput input)
    {
        var table = new PlanningTable(input.Nodes);
        var present = input.Present.ToLookup(slot => slot.Service);
        var refusals = input.Refusals.ToLookup(refusal => refusal.Service, refusal => (refusal.Node, refusal.Reason));
        var bound = input.Bound.ToLookup(it => it.Slot.Service);
        var services = ServiceOrder
            .ForPlanning(input.Services)
            .Select(service => new ServiceInput(service, [.. present[service.Name]])
            {
                Outdated = input.Outdated,
                Refusals = [.. refusals[service.Name]],
                Bound = [.. bound[service.Name]],
            })
            .ToList();

        // What runs reserves its resources first, so that a new service can't push out one that comes later in the order.
        foreach (var service in services)
        {
            table.Reserve(service.Service.Name, service.Reserved);
            table.Declare(service);
        }

        var plans = new List<ServicePlan>(services.Count);
        var movesLeft = input.MaxRebalanceMoves;
        foreach (var service in services)
        {
            plans.Add(table.Plan(service with { MaxRebalanceMoves = movesLeft }));
            movesLeft -= plans[^1].Rebalanced;
        }
        return plans;
    }
}
