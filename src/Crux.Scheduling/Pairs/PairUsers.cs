using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Khan.Planning;
using Crux.Scheduling.Changes;
using Crux.Scheduling.Moves;
using Crux.Scheduling.Services;
using Crux.Scheduling.Volumes;

namespace Crux.Scheduling.Pairs;

/// <summary>The services that run where a replicated folder's primary is, and the other folders that they need there.</summary>
internal sealed class PairUsers
{
    private readonly string _owner;
    private readonly string _api;
    private readonly int _index;
    private readonly Situation _situation;
    private readonly PlanningTable _table;
    private readonly MoveBook _moves;
    private readonly VolumeGroup? _group;
    private readonly TargetChoice _targets;

    /// <param name="planOf">The last plan of a service; null if it has none.</param>
    public PairUsers(
        string owner,
        Situation situation,
        PlanningTable table,
        VolumeBook volumes,
        Func<string, ServicePlan?> planOf
    )
    {
        _owner = owner;
        (_api, _index) = MoveRecords.ParseOwner(owner)!.Value;
        _situation = situation;
        _table = table;
        _moves = volumes.Moves;
        _group = situation.Catalog.GroupAt(owner);
        var moving = _group is null ? null : new MovingGroup(new(_group, situation.Storage), situation, planOf);
        _targets = new(_api, _index, situation, table, _moves, moving);
    }

    /// <summary>Whether an instance with the folder is assigned.</summary>
    public bool IsAssigned => _moves.IsAssigned(_index);

    /// <summary>The replicated folders that must have one primary, this one included, in the same order for each of them.</summary>
    public IReadOnlyList<ReplicatedFolder> Folders =>
        field ??= [
            .. ListOwners(_situation.Catalog, _owner)
                .Select(owner => ReplicatedFolder.Find(owner, _situation.Intent, _situation.Book))
                .OfType<ReplicatedFolder>(),
        ];

    /// <summary>The same for all those folders.</summary>
    public string Key => _group?.Owners[0] ?? _owner;

    private IEnumerable<ServiceVersions> Services =>
        (_group?.Services.Union(_group.Uses.Select(use => use.Service.Name)) ?? [_api])
            .Select(name => _situation.Catalog.Services.GetValueOrDefault(name))
            .OfType<ServiceVersions>()
            .Where(service => service.Effective is not null);

    /// <summary>A folder and those that must be on its node, whether or not they have copies.</summary>
    public static IEnumerable<string> ListOwners(Catalog catalog, string owner)
    {
        if (catalog.GroupAt(owner) is not { } group)
            return [owner];
        var own = group
            .Services.SelectMany(service => catalog.Intent.ReplicaOwners.GetValueOrDefault(service, []))
            .Where(other => catalog.GroupAt(other) == group);
        return group.Owners.Union(own).Union([owner]).Order(StringComparer.Ordinal);
    }

    /// <summary>The rule of a statement that leaves a node out, whatever room that has; null if none does.</summary>
    public Func<NodeId, string?> ReadRules()
    {
        var statements = Services
            .Where(service => service.Effective!.Statement.Program.Beside is null)
            .Select(service => _situation.InputFor(service.Effective!).Service)
            .ToList();
        return node => statements.Select(it => _table.FindRule(it, node)).FirstOrDefault(rule => rule is not null);
    }

    /// <summary>Why they could not run on a node now; null if they could.</summary>
    public string? FindMisfit(NodeId node) => _table.Find(node) is null ? "it is away" : _targets.FindMisfit(node);

    /// <summary>What must happen before they stop, to start again on a node; null if nothing.</summary>
    public string? FindDelay(NodeId to)
    {
        var folders = Folders.Select(folder => folder.Owner).ToHashSet();
        var primary = _situation.Book.Nodes.GetValueOrDefault(Folders.First(it => it.Owner == _owner).Primary);
        if (primary?.Report.Moves?.OneOffOwners.Any(folders.Contains) is true)
            return "a one-off command to end";
        return Services
            .Select(service => FindDelay(service, to, isElsewhere: to != primary?.Id))
            .OfType<string>()
            .FirstOrDefault();
    }

    private string? FindDelay(ServiceVersions service, NodeId to, bool isElsewhere)
    {
        var instances = _situation.Book.InstancesOf(service.Name);
        var version = service.Effective!;
        // A job is never interrupted, and the others would be down until its end.
        if (version.IsJob)
            return instances.Any(it => it.IsUp) ? $"the job {service.Name} to end" : null;
        // The gap would count against the update's deadline.
        if (service.Record?.IsGuarded is true && instances.Any(it => it.IsServing))
            return $"the update of {service.Name} to end";
        var hasFolder = instances.Any(it => it.Assignment.VolumeIds.Any());
        return isElsewhere && hasFolder ? FindUnready(version, to) : null;
    }

    private string? FindUnready(ListedService version, NodeId node) =>
        NodeReadiness.FindObstacle(version, _situation.Book.Nodes[node], _situation.Catalog.Signatures) is { } unready
            ? $"{unready.TrimEnd('.')}, for {version.Name}"
            : null;
}
