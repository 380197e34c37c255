using Crux.Contracts.Instances;
using Crux.Khan.Model;

namespace Crux.Intent.Snapshots;

/// <summary>Chooses the folder of each named volume of a list. Data that exists stays where it is, and is never copied.</summary>
/// <param name="listed">The list's statements.</param>
internal sealed class FolderChoice(IntentSnapshot intent, string list, IReadOnlyList<Service> listed)
{
    private readonly Dictionary<string, string> _owners = (intent.ListVolumes.GetValueOrDefault(list)?.Volumes ?? [])
        .DistinctBy(volume => volume.Name)
        .ToDictionary(volume => volume.Name, volume => volume.Owner);

    /// <summary>By the name of the volume.</summary>
    /// <param name="services">All versions that may run; of two versions of a service the later one counts.</param>
    public Dictionary<string, string> Choose(IReadOnlyList<Service> services)
    {
        var mounts = services
            .SelectMany(it => it.Program.NamedVolumes.Select(mount => (Service: it, Mount: mount)))
            .ToList();
        foreach (var (_, mount) in mounts.Where(it => it.Mount.Volume.Origin is not null))
            _owners[mount.Name] = $"{mount.Volume.Origin}.0";
        var open = mounts
            .Where(it => !_owners.ContainsKey(it.Mount.Name))
            .ToLookup(it => it.Mount.Name, it => it.Service);
        if (open.Count == 0)
            return _owners;

        foreach (var users in open)
        {
            if (FindStored(users.Key, [.. users.Select(it => it.Name)]) is { } stored)
                _owners[users.Key] = stored;
        }
        // Here each volume stands for a folder, so that only services join them.
        var uses = mounts.ConvertAll(it => new VolumeUse(it.Service, it.Mount, new(it.Mount.Name, 0, it.Mount.Name)));
        foreach (var group in VolumeGroup.Of(uses, hasOwn: _ => false))
        {
            // A snapshot holds a whole folder. So what a database spreads over two volumes is saved at one moment.
            foreach (var alike in group.Uses.Select(use => use.Mount.Volume).GroupBy(it => it.Snapshots.IsUnwanted))
                AddNew([.. alike.Select(volume => volume.Name).Distinct()], alike.Key ? [] : group.Services);
        }
        return _owners;
    }

    private void AddNew(List<string> names, IReadOnlyList<string> users)
    {
        var fresh = names.FindAll(name => !_owners.ContainsKey(name));
        var known = names.Except(fresh).Select(name => _owners[name]);
        var ofService = users is [var only] ? [$"{only}.0"] : Array.Empty<string>();
        if (fresh.Count == 0)
            return;
        var owner = known
            .Concat(ofService)
            .Concat(FoldersOfList())
            .First(folder => fresh.TrueForAll(name => IsFree(folder, name)));
        foreach (var name in fresh)
            _owners[name] = owner;
    }

    private bool IsFree(string owner, string name) =>
        !intent.Volumes.ContainsKey($"{owner}.{name}")
        && !listed.Any(it => $"{it.Name}.0" == owner && HasOwn(it, name));

    private static bool HasOwn(Service service, string name) => service.Program.Volumes.Any(it => it.Name == name);

    private IEnumerable<string> FoldersOfList()
    {
        var services = intent.Services.Select(it => it.Name).Concat(listed.Select(it => it.Name)).ToHashSet();
        var api = PrefixesOfList().FirstOrDefault(name => !services.Contains(name), list);
        var stored = intent.VolumeIds.GetValueOrDefault(api, []).Select(id => id[..id.LastIndexOf('.')]);
        var taken = stored.Concat(_owners.Values).ToHashSet();
        return Enumerable
            .Range(0, int.MaxValue)
            .Select(index => $"{api}.{index}")
            .Where(owner => !taken.Contains(owner));
    }

    private IEnumerable<string> PrefixesOfList() => ((string[])[list, $"{list}-volumes"]).Where(NameRules.Holds);

    // The folder in which the flock has a volume of this name for these services; null if it has none.
    private string? FindStored(string name, HashSet<string> users)
    {
        var ofServices = listed
            .Where(service => !HasOwn(service, name))
            .OrderBy(service => !users.Contains(service.Name))
            .Select(service => $"{service.Name}.0");
        // As after a list has been deleted, and applied under another name.
        var ofOtherLists =
            from record in intent.ListVolumes
            from volume in record.Value.Volumes
            where volume.Name == name && users.Overlaps(volume.Writers)
            select volume.Owner;
        var ofList =
            from api in PrefixesOfList()
            where intent.Services.All(service => service.Name != api)
            from id in intent.VolumeIds.GetValueOrDefault(api, [])
            select id[..id.LastIndexOf('.')];
        return ofServices
            .Concat(ofOtherLists)
            .Concat(ofList)
            .FirstOrDefault(owner =>
                intent.Volumes.ContainsKey($"{owner}.{name}")
                && intent.FindOtherUser(VolumeId.In(owner, name), list) is null
            );
    }
}
