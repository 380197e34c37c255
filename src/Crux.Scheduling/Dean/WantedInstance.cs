using Crux.Contracts.Instances;

namespace Crux.Scheduling.Dean;

/// <summary>An instance that this node should run.</summary>
/// <param name="Assignment">Null if it comes from the node's own list.</param>
public sealed record WantedInstance(InstanceSpec Spec, Assignment? Assignment)
{
    /// <summary>How many instances of other services must serve on this node first. Only for the node's own list: proctor orders the others.</summary>
    public IReadOnlyList<(string Service, int Count)> After { get; init; } = [];

    /// <summary>Its status if it only carries the result of an earlier instance, and never starts; otherwise null.</summary>
    public InstanceStatus? CarriedStatus =>
        Assignment?.Result is { } result
            ? new()
            {
                Id = Spec.Id,
                Instance = Spec.Instance,
                Index = Spec.Index,
                Phase = result.Failed ? InstancePhase.Failed : InstancePhase.Exited,
                Reason = result.LastExit,
                LastExit = result.LastExit,
                FilesDigest = Spec.FilesDigest,
                Beside = Spec.Beside?.Id ?? "",
            }
            : null;
}
