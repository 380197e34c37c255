using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Khan.Model;
using Crux.Khan.Planning;

namespace Crux.Scheduling.Changes;

/// <summary>Plans changed services beside everything else, and compares each plan with that of the present version.</summary>
/// <param name="table">A copy, which the trial changes.</param>
internal sealed class ChangeTrial(Situation situation, PlanningTable table)
{
    /// <summary>Frees what services hold that the same change drops.</summary>
    public void Drop(IEnumerable<string> services)
    {
        foreach (var name in services)
        {
            table.Reserve(name, []);
            table.Withdraw(name);
        }
    }

    /// <summary>One verdict for each of the changed services, which are planned together.</summary>
    /// <param name="pending">Other services whose own changes the table may lack.</param>
    public List<ChangeVerdict> Judge(IReadOnlyList<ListedService> changed, IEnumerable<string> pending)
    {
        // Both plans see the same nodes, so they differ only by what the operator has changed.
        var present = changed
            .Select(service => situation.Catalog.Services.GetValueOrDefault(service.Name)?.Effective)
            .OfType<ListedService>();
        var before = situation.PlanAll(table, present);
        // An instance that the nodes have put out of place is not interrupted for a change that leaves its rules alone.
        var ruled = changed.Where(it =>
            before.GetValueOrDefault(it.Name) is not { Misplaced.Count: > 0 } plan
            || plan.Service.Lines[0] != it.Statement.Lines[0]
        );
        var requested = situation with { Movable = ruled.Select(service => service.Name).ToHashSet() };
        var after = requested.PlanAll(table, changed);

        // A service that comes later in the order, or in another list, may have made room by shrinking.
        if (changed.Where(service => after[service.Name].Unplaced > 0).ToList() is [_, ..] crowded)
        {
            var others = pending
                .Where(name => !after.ContainsKey(name))
                .Distinct()
                .ToLookup(situation.Catalog.Services.ContainsKey);
            Drop(others[false]);
            situation.PlanAll(
                table,
                others[true].Select(name => NextOf(situation.Catalog.Services[name])).OfType<ListedService>()
            );
            foreach (var (name, plan) in requested.PlanAll(table, crowded))
                after[name] = plan;
        }
        return
        [
            .. changed.Select(service =>
                VerdictOf(service, before.GetValueOrDefault(service.Name), after[service.Name])
            ),
        ];
    }

    private static ListedService? NextOf(ServiceVersions versions) =>
        versions is { HasRequest: true, Requested.Problem: null } ? versions.Requested : versions.Effective;

    // Lowering a count is a plain request. A count that fell because a rule or a set has lost nodes may be a typing mistake.
    private static bool LowersOnlyTheCount(ServicePlan before, ServicePlan after) =>
        after.AllowedNodes >= before.AllowedNodes
        && !after.CountedSets.Contains(0)
        && (after.CountedSets.Count == 0 || after.CountedSets.Sum() >= before.CountedSets.Sum());

    private ChangeVerdict VerdictOf(ListedService service, ServicePlan? before, ServicePlan after)
    {
        var instances = situation.Book.InstancesOf(service.Name);
        var isNewProgram =
            service.Digest != situation.Catalog.Services.GetValueOrDefault(service.Name)?.Effective?.Digest;
        // Deans check the signature too, but only after an instance that must stop first has stopped.
        var unsigned = isNewProgram && instances.Count > 0 ? situation.Catalog.Signatures.CheckService(service) : null;
        var problem = unsigned ?? (isNewProgram ? Fit.FindWrongArch(service, after, table) : null);
        var losesRoom = before is null || after.Slots.Count < before.Slots.Count;
        var shortage = isNewProgram && losesRoom ? Fit.FindShortage(service, after, table.Nodes, instances) : null;
        if (before is null || service.IsJob)
            return new(service, after, Stop: null, shortage, problem);

        var misplaced = UnreplacedStops.NewlyMisplaced(before, after);
        var unasked = misplaced.Where(it =>
            it.Kind != MisplacementKind.BeyondCount || !LowersOnlyTheCount(before, after)
        );
        var stop = UnreplacedStops.Describe(unasked, instances, table);
        stop?.Advice.AddRange(RuleAdvice.For(service.Statement, table.Nodes, situation.Catalog.Services.Keys));
        // A lower percentage may give fewer instances only when the absent nodes are back.
        var isRecounted =
            situation.Absent.Count > 0
            && before.Service.Count is Count.Percent was
            && after.Service.Count is Count.Percent now
            && now.Value < was.Value;
        return new(service, after, stop, shortage, problem)
        {
            Shrinks = misplaced.Count > 0 || after.Wanted < before.Wanted || isRecounted,
            Interrupts = UnreplacedStops.Interrupted(after, instances).Any(),
        };
    }
}
