using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Khan.Planning;

namespace Crux.Scheduling.Changes;

/// <summary>The part of a preview that supposes some nodes to be lost, or drained.</summary>
internal sealed class NodeTrial
{
    private readonly Situation _situation;
    private readonly PreviewRequest _request;
    private readonly HashSet<NodeId> _gone;
    private readonly List<LostPart> _majority;
    private readonly Takeovers _takeovers;

    public NodeTrial(Situation situation, PreviewRequest request, IEnumerable<PlanNode> gone)
    {
        // A drain is a request to move also an exclusive instance.
        _situation = request.Drains
            ? situation with
            {
                Movable = situation.Catalog.Services.Keys.ToHashSet(),
            }
            : situation;
        _request = request;
        _gone = [.. gone.Select(node => node.Id)];
        _majority = request.Drains ? [] : [.. Majorities.FindLost(request.Store, _gone)];
        _takeovers = new(situation, _gone, hasMajority: _majority.Count == 0);
        Drain = request.Drains ? new(_situation, _gone, request.MovesVolumes) : null;
    }

    /// <summary>Null if the nodes are lost.</summary>
    public DrainTrial? Drain { get; }

    public ServiceInput InputFor(ListedService service)
    {
        var input = _takeovers.Redirect(service, _situation.InputFor(service));
        return Drain?.Release(service, input) ?? input;
    }

    /// <summary>Call it with the plans for <see cref="InputFor"/>.</summary>
    public void AddTo(PreviewReply reply, Dictionary<string, ServicePlan> plans)
    {
        reply.Takeovers.AddRange(_takeovers.Found.Where(it => ServiceNames.IsIn(_request.Horde, it.Folder)));
        // What a drain can't move keeps running.
        if (Drain is not null)
        {
            reply.Staying.AddRange(Drain.Staying.Where(it => ServiceNames.IsIn(_request.Horde, it.Service)));
            return;
        }
        var down =
            from it in plans.OrderBy(it => it.Key, StringComparer.Ordinal)
            let isLost = _situation.Book.InstancesOf(it.Key).ToLookup(instance => _gone.Contains(instance.Node))
            where isLost.Contains(true) && !it.Value.Service.Program.IsJob
            let isUnsigned = !isLost.Contains(false) && ListSigners.IsLacking(it.Key, _situation.Catalog)
            where it.Value.Slots.Count == 0 || isUnsigned
            select (it.Key, isUnsigned ? ListSigners.Lack : LossEffects.ReasonOf(it.Value));
        var connected = _situation.PlanNodes().FindAll(node => !_situation.Book.Away.Contains(node.Id));
        var effects = new LossEffects(_situation, connected);
        reply.Down.AddRange([.. _majority, .. effects.Spread(down, _request.Horde), .. effects.OfIngress(_gone)]);
    }
}
