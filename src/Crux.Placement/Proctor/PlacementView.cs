using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Placement.Dean;
using Crux.Placement.Operations;
using Crux.Scheduling;
using Crux.Scheduling.Proctor;
using Crux.Store;

namespace Crux.Placement.Proctor;

/// <summary>Read-only access to placement for the other systems of a node.</summary>
public sealed class PlacementView
{
    private readonly IGroupInfo _info;
    private readonly DeanSystem _dean;
    private readonly ProctorSystem _proctor;
    private readonly ProctorQueries _queries;

    internal PlacementView(IGroupInfo info, DeanSystem dean, ProctorSystem proctor, ProctorQueries queries)
    {
        _info = info;
        _dean = dean;
        _proctor = proctor;
        _queries = queries;
    }

    /// <summary>Proctor's state if it runs on this node, and else null.</summary>
    public PlacementState? FindState(StateRequest request) => _proctor.FindDriver()?.GetState(request).Merge();

    /// <summary>Proctor's state, or else this node's own instances and the reason.</summary>
    public async Task<PlacementState> GetStateAsync(StateRequest request, CancellationToken cancellationToken) =>
        FindState(request) ?? await _queries.GetStateAsync(request, cancellationToken);

    /// <summary>Proctor's last step if it runs on this node, and else null.</summary>
    public ProctorSnapshot? FindSnapshot() => _proctor.FindDriver()?.Deans.Snapshot;

    /// <summary>This node's instances.</summary>
    public IEnumerable<InstanceState> ListOwn(StateRequest request) =>
        _dean.Instances.Where(instance => InstanceStates.Matches(request, instance));

    /// <summary>The present and past rollouts that group info holds.</summary>
    /// <exception cref="GroupInfoException">Group info does not answer.</exception>
    public async Task<IEnumerable<(string Service, RolloutSummary Rollout)>> ListRolloutsAsync(
        CancellationToken cancellationToken
    ) =>
        from pair in IntentSnapshot.Of(await _info.ListAsync(IntentKeys.Rollouts, cancellationToken)).Rollouts
        from rollout in pair.Value.Record is { } record ? record.History.Prepend(record.Current) : []
        select (pair.Key, rollout);
}
