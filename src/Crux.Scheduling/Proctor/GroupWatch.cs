using Crux.Intent.Snapshots;
using Crux.Khan.Planning;
using Crux.Scheduling.Changes;

namespace Crux.Scheduling.Proctor;

/// <summary>Finds the services and folders that must be stepped again, because another part of their group has changed.</summary>
internal sealed class GroupWatch
{
    /// <summary>Only for the names that are in a group.</summary>
    private readonly Dictionary<string, (string State, string[] Peers)> _seen = [];

    /// <summary>Call it after each step of a name.</summary>
    public IEnumerable<string> Note(string name, Situation situation, PlanningTable table)
    {
        var service = situation.Catalog.Services.GetValueOrDefault(name)?.Effective;
        var own = service is null ? null : situation.StorageOf(service).GroupOf(service.Statement);
        var groups = situation.Catalog.GroupsAt(name).Append(own).OfType<VolumeGroup>().ToList();
        _seen.Remove(name, out var before);
        if (groups.Count == 0)
            return before.Peers ?? [];

        string[] peers = [.. groups.SelectMany(group => group.Names).Distinct().Where(other => other != name)];
        string?[] parts =
        [
            situation.VolumesOf(name).Fingerprint,
            service?.RequestHash,
            service is null ? null : situation.MountsOf(service).Survey?.Demand(),
            .. table.ReservedBy(name).Select(it => $"{it.Node}{it.Program.NamedVolumes.Count}"),
            .. situation.Refusals.Active(name, situation.Now).Select(it => $"{it.Node}"),
            $"{situation.Book.InstancesOf(name).Count}",
            .. peers,
        ];
        var state = string.Join(' ', parts);
        _seen[name] = (state, peers);
        return state == before.State ? [] : peers.Union(before.Peers ?? []);
    }
}
