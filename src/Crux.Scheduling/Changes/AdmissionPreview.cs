using Crux.Intent;
using Crux.Intent.Hordes;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Khan.Model;
using Crux.Khan.Planning;

namespace Crux.Scheduling.Changes;

/// <summary>What a horde's rules and its quota say of a changed list or a revert.</summary>
internal static class AdmissionPreview
{
    /// <param name="list">Null for the horde as it is.</param>
    /// <param name="revert">A service that would go back to its earlier version; empty for none.</param>
    /// <returns>Null if there is no such horde.</returns>
    public static AdmissionVerdict? Judge(
        Situation situation,
        string horde,
        AppliedList? list,
        string revert,
        IReadOnlyList<PlanNode> nodes
    )
    {
        var catalog = situation.Catalog;
        var intent = catalog.Intent;
        if (intent.Hordes.SettingsOf(horde) is not { } settings)
            return null;
        // A list counts from the moment at which it is stored, and a job also between its runs.
        var before = catalog
            .Services.Values.Where(it => it.Requested.Horde == horde)
            .Select(it => it.HasRequest ? it.Requested : it.Effective ?? it.Requested)
            .ToList();
        var judged =
            list is not null ? [.. intent.Bound(list)]
            : catalog.Services.GetValueOrDefault(revert)?.Previous is { } previous ? [previous]
            : before;
        var verdict = AdmissionRules.Judge(
            settings,
            DemandOf(before),
            DemandOf(judged.UnionBy(before.Where(service => service.List != list?.Name), service => service.Name))
        );
        var after = list is null ? intent : intent.With(list);
        verdict.Violations.AddRange(
            judged.SelectMany(service => AdmissionChecks.Check(service, after, catalog.Signatures))
        );
        return verdict;

        Resources DemandOf(IEnumerable<ListedService> services)
        {
            var statements = services.Select(service => situation.Confine(service.Statement)).ToList();
            var present = statements
                .SelectMany(service => situation.Book.InstancesOf(service.Name))
                .Select(instance => instance.Slot);
            return Planner
                .Plan(new PlanInput(statements, nodes, [.. present]))
                .Aggregate(default(Resources), (sum, plan) => sum.Plus(plan.Service.Program, plan.Wanted));
        }
    }
}
