using Crux.Machines.Registry;
using Crux.Scheduling.Nodes;
using Crux.Scheduling.Services;

namespace Crux.Scheduling.Rollouts;

/// <summary>Whether the reeves whose clients call a service know the stage of each of its instances.</summary>
internal sealed class Acknowledgements
{
    /// <summary>How long a wave waits for a reeve. The rollout as a whole is not done without it.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(10);

    private List<(NodeRecord Node, ReeveView? View)> _reeves = [];
    private Dictionary<ulong, int> _active = [],
        _trial = [];
    private Dictionary<(string Id, TrafficStage Stage, bool IsServing), Instant> _since = [];
    private bool _haveAllAnswered = true;
    private Instant _now;

    /// <summary>Whether any node has a client of the service.</summary>
    public bool HasCallers => _reeves.Count > 0;

    public void Update(ServiceFacts facts, Instant now)
    {
        _reeves =
        [
            .. facts
                .Witnesses.Select(node =>
                    (Node: node, View: node.Report.Views.FirstOrDefault(view => view.Service == facts.Service.Name))
                )
                .Where(it => it.View is not { Followed: false }),
        ];
        _haveAllAnswered = _reeves.TrueForAll(it => it.View is not null);
        _active = _reeves.SelectMany(it => it.View?.Active.Distinct() ?? []).CountBy(hash => hash).ToDictionary();
        _trial = _reeves.SelectMany(it => it.View?.Trial.Distinct() ?? []).CountBy(hash => hash).ToDictionary();
        (_since, _now) = (
            facts
                .Instances.Select(KeyOf)
                .Distinct()
                .ToDictionary(key => key, key => _since.GetValueOrDefault(key, now)),
            now
        );
    }

    /// <summary>Whether the instance's own node and all interested reeves have it in this stage.</summary>
    public bool Confirm(PlacedInstance instance, TrafficStage stage)
    {
        if (
            instance.Stage != stage
            || instance.Report is null
            || Assignments.StageOf(instance.Report.Traffic) != stage
            || !_haveAllAnswered
        )
            return false;
        var hash = Assignments.HashOf(instance.Assignment.Id);
        return instance.State == InstanceStates.Exited
            || stage switch
            {
                TrafficStage.Active => _active.GetValueOrDefault(hash) == _reeves.Count,
                TrafficStage.Trial => _trial.GetValueOrDefault(hash) == _reeves.Count,
                _ => !_active.ContainsKey(hash) && !_trial.ContainsKey(hash),
            };
    }

    /// <summary>Whether a wave may go on as if they had.</summary>
    public bool Allow(PlacedInstance instance, TrafficStage stage) =>
        Confirm(instance, stage)
        || (instance.Stage == stage && _now >= _since.GetValueOrDefault(KeyOf(instance), _now) + Limit);

    /// <summary>The name of a node that does not offer an active instance; null if all do.</summary>
    public string? FindLaggard(PlacedInstance instance) =>
        _reeves
            .Where(it => it.View?.Active.Contains(Assignments.HashOf(instance.Assignment.Id)) != true)
            .Select(it => it.Node.Inventory.Name)
            .FirstOrDefault();

    private static (string, TrafficStage, bool) KeyOf(PlacedInstance instance) =>
        (instance.Assignment.Id, instance.Stage, instance.IsServing);
}
