using Crux.Contracts.Instances;
using Crux.Intent.Lists;
using Crux.Khan.Model;

namespace Crux.Intent.Snapshots;

/// <summary>Reads from the newest lists which folders are to have two copies. No rollout and no revert changes that.</summary>
public static class ReplicatedFolders
{
    /// <summary>The sum of its volumes' sizes, in bytes; 0 if they have one copy, and null if no listed service uses one of them.</summary>
    /// <param name="owner">"API.INDEX". A service's own volumes count at every index, whatever its count is.</param>
    public static long? SizeOf(Catalog catalog, string owner)
    {
        var api = VolumeId.In(owner, "any").Service ?? "";
        var service = catalog.Services.GetValueOrDefault(api)?.Listed;
        var lists = catalog.Intent.ListsByFolder.GetValueOrDefault(api, []).Append(service?.List).OfType<string>();
        var uses = lists.Distinct().SelectMany(list => catalog.StorageOf(list).ListedUses);
        return SizeOf(owner, service?.Statement, uses);
    }

    /// <summary>Whether a folder of this service, or of one of its sidecars, is to have two copies.</summary>
    public static bool IsWantedBy(Catalog catalog, ListedService service) =>
        IsWantedBy(catalog.Intent.Lists.GetValueOrDefault(service.List), service.Name);

    /// <summary>The same by a list that need not be stored.</summary>
    public static bool IsWantedBy(AppliedList? list, string service) => list?.WithReplicas.Contains(service) is true;

    /// <param name="service">The one after which the folder is named; null if there is none.</param>
    internal static long? SizeOf(string owner, Service? service, IEnumerable<VolumeUse> uses)
    {
        List<SizedVolume> volumes =
        [
            .. service is null ? [] : ReplicaUnit.OwnVolumesOf(service),
            .. uses.Where(use => use.Id.Owner == owner).Select(ReplicaUnit.VolumeOf),
        ];
        return volumes.Count == 0 ? null : SizedVolume.Sum(volumes);
    }
}
