using Crux.Contracts.Instances;
using Crux.Khan.Model;

namespace Crux.Intent.Snapshots;

/// <summary>Volumes that can only fail over together: those of a group, or those of one service.</summary>
/// <param name="Services">All that run with them, sidecars included.</param>
public sealed record ReplicaUnit(IReadOnlyList<Service> Services, IReadOnlyList<SizedVolume> Volumes)
{
    public bool HasReplicas => Volumes.Any(volume => volume.SizeBytes > 0);

    /// <summary>The services for which the planner chooses nodes.</summary>
    public IEnumerable<Service> Mains => Services.Where(service => service.Program.Beside is null);

    /// <summary>Whether a stored volume is one of these.</summary>
    public bool Has(VolumeId id) =>
        Volumes.Any(volume => volume.Id == id || (volume.IsOwn && volume.Id == id with { Index = 0 }));

    /// <summary>Splits the volumes of a list.</summary>
    public static List<ReplicaUnit> Of(IReadOnlyList<Service> services, ListStorage storage)
    {
        var byMain = services.ToLookup(service => service.Program.Beside ?? service.Name);
        var withOwn = services.Where(it => it.Program.Volumes.Count > 0).Select(it => it.Name).ToHashSet();
        var units = new List<ReplicaUnit>();
        var alone = new SortedSet<string>(withOwn, StringComparer.Ordinal);
        foreach (var group in VolumeGroup.Of(storage.ListedUses, withOwn.Contains))
        {
            var hosts = group.Ids.Where(id => id.Index == 0).Select(id => id.Service).Where(withOwn.Contains);
            var mains = group.Services.Union(hosts).ToList();
            alone.ExceptWith(mains);
            units.Add(UnitOf(mains, group.Uses));
        }
        units.AddRange(alone.Select(name => UnitOf([name], [])));
        return units;

        ReplicaUnit UnitOf(List<string> mains, IEnumerable<VolumeUse> uses)
        {
            var members = mains.SelectMany(name => byMain[name]).ToList();
            return new(members, [.. uses.Select(VolumeOf).Distinct(), .. members.SelectMany(OwnVolumesOf)]);
        }
    }

    internal static SizedVolume VolumeOf(VolumeUse use) => new(use.Id, use.Mount.Volume.ReplicatedBytes, IsOwn: false);

    internal static IEnumerable<SizedVolume> OwnVolumesOf(Service service) =>
        from volume in service.Program.Volumes
        let bytes = service.Program.ReplicatedVolumes.FirstOrDefault(it => it.Name == volume.Name).SizeBytes
        select new SizedVolume(new(service.Name, 0, volume.Name), bytes, IsOwn: true);
}
