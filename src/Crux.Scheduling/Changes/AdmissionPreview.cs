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
        var plansBefore = PlansOf(before);
        var plansAfter = PlansOf(
            judged.UnionBy(before.Where(service => service.List != list?.Name), service => service.Name)
        );
        var verdict = AdmissionRules.Judge(
            settings,
            DemandOf(plansBefore),
            DemandOf(plansAfter),
            (DiskBytesOf(plansBefore), DiskBytesOf(plansAfter))
        );
        var after = list is null ? intent : intent.With(list);
        verdict.Violations.AddRange(
            judged.SelectMany(service => AdmissionChecks.Check(service, after, catalog.Signatures))
        );
        return verdict;

        List<(string List, ServicePlan Plan)> PlansOf(IEnumerable<ListedService> services)
        {
            var byName = services.ToDictionary(service => service.Name);
            var statements = byName.Values.Select(service => situation.Confine(service.Statement)).ToList();
            var present = statements
                .SelectMany(service => situation.Book.InstancesOf(service.Name))
                .Select(instance => instance.Slot);
            var plans = Planner.Plan(new PlanInput(statements, nodes, [.. present]));
            return [.. plans.Select(plan => (byName[plan.Service.Name].List, plan))];
        }
    }

    private static Resources DemandOf(List<(string List, ServicePlan Plan)> plans) =>
        plans.Aggregate(default(Resources), (sum, it) => sum.Plus(it.Plan.Service.Program, it.Plan.Wanted));

    private static long DiskBytesOf(List<(string List, ServicePlan Plan)> plans)
    {
        const int Copies = 2;
        Int128 sum = 0;
        var named = new HashSet<(string List, string Name)>();
        foreach (var (list, plan) in plans)
        {
            var program = plan.Service.Program;
            var ofInstance = program.DiskBytes + (Copies * program.ReplicatedVolumes.Sum(it => it.SizeBytes));
            sum += (Int128)ofInstance * plan.Wanted;
            foreach (var volume in program.NamedVolumes.Select(mount => mount.Volume))
                sum += named.Add((list, volume.Name)) ? Copies * volume.ReplicatedBytes : 0;
        }
        return long.CreateSaturating(sum);
    }
}
