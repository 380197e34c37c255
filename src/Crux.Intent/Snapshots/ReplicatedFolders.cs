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

    /// <summary>The names of those that use a volume with two copies, and of their main services.</summary>
    /// <remarks>The statements are enough: a list in which only some volumes of a folder have copies is refused.</remarks>
    internal static HashSet<string> FindUsers(IReadOnlyList<ListedService> services)
    {
        var users = new HashSet<string>();
        foreach (var service in services.Where(it => HasReplicas(it.Statement.Program)))
            users.UnionWith([service.Name, service.Statement.Program.Beside ?? service.Name]);
        var sidecars = services.Where(it =>
            it.Statement.Program is { SharedVolumes.Count: > 0, Beside: { } main } && users.Contains(main)
        );
        users.UnionWith([.. sidecars.Select(it => it.Name)]);
        return users;
    }

    private static bool HasReplicas(ProgramSettings program) =>
        program.ReplicatedVolumes.Count > 0 || program.NamedVolumes.Any(mount => mount.Volume.ReplicatedBytes > 0);
}
