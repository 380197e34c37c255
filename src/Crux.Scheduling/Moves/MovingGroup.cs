using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Khan.Planning;
using Crux.Scheduling.Changes;
using Crux.Scheduling.Services;
using Crux.Scheduling.Volumes;

namespace Crux.Scheduling.Moves;

/// <summary>What the services of a group mean for the move of its named volumes. All of them stop for the last pass.</summary>
/// <param name="planOf">The last plan of a service; null if it has none.</param>
internal sealed class MovingGroup(GroupBook book, Situation situation, Func<string, ServicePlan?> planOf)
{
    private readonly List<ListedService> _services = [.. book.Services];

    /// <summary>Those that the move will interrupt.</summary>
    public IEnumerable<string> Running =>
        _services.Where(it => !it.IsJob && situation.Book.InstancesOf(it.Name).Count > 0).Select(it => it.Name);

    public bool Contains(string service) => book.Group.Services.Contains(service);

    /// <summary>Whether these are still the folders that must go along.</summary>
    public bool IsCarriedBy(VolumeMove move) =>
        MoveRequests
            .ListOwners(situation.Catalog, book.Group, MoveRecords.NodeOf(move.FromId))
            .SequenceEqual(move.Together);

    /// <summary>Plans them as if none had a node, since all their volumes go along.</summary>
    public GroupPlanner PlannerIn(PlanningTable table) =>
        new(table, _services.ConvertAll(service => situation.InputFor(service) with { Present = [], Bound = [] }));

    /// <summary>Why they must not stop yet; null if they may.</summary>
    public string? FindDelay(NodeId to)
    {
        var versions = book
            .Group.Uses.Select(use => use.Service.Name)
            .Union(book.Group.Services)
            .Select(name => situation.Catalog.Services.GetValueOrDefault(name));
        foreach (var service in versions.Where(it => it?.Effective is not null))
        {
            var instances = situation.Book.InstancesOf(service!.Name);
            // A job is never interrupted, and the others would be down until its end.
            if (service.Effective!.IsJob && instances.Count > 0)
                return $"the job {service.Name} to end";
            // The gap would count against the update's deadline.
            if (service.Record?.IsGuarded is true && instances.Any(it => it.IsServing))
                return $"the update of {service.Name} to end";
            if (
                instances.Count > 0
                && NodeReadiness.FindObstacle(service.Effective, situation.Book.Nodes[to], situation.Catalog.Signatures)
                    is { } unready
            )
                return $"{unready.TrimEnd('.')}, for {service.Name}";
        }
        return null;
    }

    /// <summary>A service that the move has interrupted, and that is not back yet; null if all are.</summary>
    /// <param name="mustServe">Otherwise it is enough that all its instances have started.</param>
    public string? FindMissing(VolumeMove move, bool mustServe) =>
        move.Services.FirstOrDefault(name =>
            planOf(name) is { Wanted: > 0 } plan
            && (
                mustServe
                    ? !situation.Book.InstancesOf(name).Any(it => it.IsReady)
                    : situation.Book.InstancesOf(name).Count(it => it.Report is { Started: true })
                        < Math.Max(1, plan.Slots.Count)
            )
        );
}
