using Crux.Scheduling;

namespace Crux.Operations.Services;

/// <summary>Judges for <c>--wait</c> whether the other copy of a volume has taken over.</summary>
public static class Switchovers
{
    /// <summary>Done when that node's copy is the primary and open, and the services of its group serve there.</summary>
    /// <param name="node">A name or an id.</param>
    public static WaitVerdict Judge(PlacementState state, string id, string node)
    {
        var volume = state.Volumes.FirstOrDefault(it => it.Id == id && it.Replicas is not null);
        if (
            volume?.Replicas.Copies.FirstOrDefault(it => it.Node == node || Words.Hex(it.NodeId) == node)
            is not { } copy
        )
            return new(false, "") { Problem = $"{node} has no copy of {id} any more. See 'crux volume ls'." };

        var waitsFor = volume.Replicas.WaitsFor.TrimEnd('.');
        var waiting = waitsFor.Length > 0 ? $"; waiting for {waitsFor}" : "";
        if (!copy.Primary)
            return new(false, $"{id} is switching over to {copy.Node}{waiting}");
        if (volume.Replicas.TotalBytes == 0)
            return new(false, $"{copy.Node} is opening its copy of {id}{waiting}");

        var users = UsersOf(volume, state);
        var instances = state.Instances.Where(it => users.Contains(it.Name)).ToList();
        var crashed = instances.Find(it =>
            it.NodeId == copy.NodeId
            && it is { State: InstanceStates.Failed } or { State: InstanceStates.Backoff, Status.Restarts: > 0 }
        );
        var late = state.Services.FirstOrDefault(it =>
            users.Contains(it.Name) && it.Job is null && !IsBack(it, volume, instances)
        );
        if (late is null)
            return new(true, $"{id} is on {copy.Node}");
        var cause = late.WaitsFor.Length > 0 ? $"; waiting for {late.WaitsFor.TrimEnd('.')}" : "";
        return new(false, $"{id} is on {copy.Node}, where {late.Name} does not serve yet{cause}")
        {
            Crashed = crashed,
            Problem = crashed is null
                ? null
                : $"{PlacementText.Label(crashed)} does not stay up on {copy.Node}: {crashed.Status.LastExit}. See 'crux logs {crashed.Name}'.",
        };
    }

    private static HashSet<string> UsersOf(VolumeState volume, PlacementState state) =>
        volume.Group.Length == 0
            ? [VolumeNames.Parse(volume).Service]
            : [.. state.Volumes.Where(it => it.Group == volume.Group).SelectMany(it => it.Users)];

    // An instance on the old node may count as ready until it has stopped.
    private static bool IsBack(ServiceState service, VolumeState volume, List<InstanceState> instances)
    {
        var isMoved = instances
            .Where(it => it.Name == service.Name && it.State == InstanceStates.Serving)
            .Where(it => volume.Group.Length > 0 || it.Status.Index == VolumeNames.Parse(volume).Index)
            .All(it => it.NodeId == volume.NodeId);
        return isMoved && service.Ready >= service.Wanted;
    }
}
