using Crux.Contracts.Instances;
using Crux.Intent.Lists;
using Crux.Khan.Model;

namespace Crux.Intent.Snapshots;

/// <summary>The named volumes of one list: which stored volume each name means, and which services they tie together. Immutable.</summary>
public sealed class ListStorage
{
    public const uint Version = 1;

    private readonly Dictionary<string, string> _owners;
    private readonly Dictionary<string, VolumeGroup> _byService = [];
    private readonly Dictionary<string, VolumeGroup> _byOwner = [];

    private ListStorage(
        string list,
        ListVolumes? stored,
        List<Service> running,
        List<Service> listed,
        Dictionary<string, string> owners
    )
    {
        List<Service> services = [.. running, .. listed];
        List = list;
        _owners = owners;
        ListedUses = [.. listed.SelectMany(UsesOf)];
        Uses = [.. running.SelectMany(UsesOf), .. ListedUses];
        var withOwn = services.Where(it => it.Program.Volumes.Count > 0).Select(it => it.Name).ToHashSet();
        Groups = VolumeGroup.Of(Uses, withOwn.Contains);
        foreach (var group in Groups)
        {
            foreach (var use in group.Uses)
            {
                _byService[use.Main] = group;
                _byOwner[use.Id.Owner] = group;
            }
        }
        Record = RecordOf(stored, services);
        IsRecorded = Record.Equals(stored) || Record.Volumes.Count == 0;
    }

    /// <summary>That of a list without named volumes.</summary>
    public static ListStorage None { get; } = new("", stored: null, [], [], []);

    public string List { get; }

    /// <summary>Of all its services' versions.</summary>
    public IReadOnlyList<VolumeUse> Uses { get; }

    /// <summary>Only of the versions that the list itself has.</summary>
    public IReadOnlyList<VolumeUse> ListedUses { get; }

    public IReadOnlyList<VolumeGroup> Groups { get; }

    /// <summary>What group info should hold.</summary>
    public ListVolumes Record { get; }

    /// <summary>Whether it does. Until then no instance gets a volume, because another proctor might choose another.</summary>
    public bool IsRecorded { get; }

    /// <param name="findRunning">The version of a service that should run now, which a revert may keep from being the listed one.</param>
    public static ListStorage Of(IntentSnapshot intent, AppliedList? list, Func<string, ListedService?> findRunning)
    {
        var stored = list is null ? null : intent.ListVolumes.GetValueOrDefault(list.Name);
        if (list is null || (stored is null && !list.HasNamedVolumes))
            return None;

        var listed = intent.Bound(list).Select(service => service.Statement).ToList();
        var running = listed
            .Select(it => (Listed: it, Running: findRunning(it.Name)?.Statement))
            .Where(it => it.Running is not null && !it.Running.Lines.SequenceEqual(it.Listed.Lines))
            .Select(it => it.Running!)
            .ToList();
        // The running ones first: they have written to the volumes, and a request may yet be refused.
        var owners = new FolderChoice(intent, list.Name, listed).Choose([.. running, .. listed]);
        return new(list.Name, stored, running, listed, owners);
    }

    public VolumeId IdOf(Service service, VolumeMount mount) =>
        mount.Volume.Origin is { } origin ? new(origin, 0, mount.Name)
        : _owners.TryGetValue(mount.Name, out var owner) ? VolumeId.In(owner, mount.Name)
        : new(service.Name, 0, mount.Name);

    public IEnumerable<VolumeId> IdsOf(Service service) =>
        service.Program.NamedVolumes.Select(mount => IdOf(service, mount));

    /// <summary>Null if neither the service nor one of its sidecars mounts a named volume.</summary>
    public VolumeGroup? GroupOf(Service service) =>
        _byService.GetValueOrDefault(service.Program.Beside ?? service.Name);

    /// <summary>The group that a folder moves with; null if it moves alone.</summary>
    public VolumeGroup? GroupAt(string owner)
    {
        if (_byOwner.TryGetValue(owner, out var group))
            return group;
        var service = VolumeId.In(owner, "any").Service ?? "";
        var hasOwn =
            Uses.Any(use => use.Service.Name == service && use.Service.Program.Volumes.Count > 0)
            || Uses.Any(use => use.Service.Program.Beside == service);
        return hasOwn ? _byService[service] : null;
    }

    private IEnumerable<VolumeUse> UsesOf(Service service) =>
        service.Program.NamedVolumes.Select(mount => new VolumeUse(service, mount, IdOf(service, mount)));

    private ListVolumes RecordOf(ListVolumes? stored, List<Service> services)
    {
        var volumes = new SortedDictionary<string, ListVolume>(StringComparer.Ordinal);
        foreach (var volume in stored?.Volumes ?? [])
            volumes[volume.Name] = volume.Clone();
        var counted = services.DistinctBy(it => it.Name).ToDictionary(it => it.Name);
        foreach (var use in Uses)
        {
            volumes.TryAdd(use.Mount.Name, new() { Name = use.Mount.Name });
            var volume = volumes[use.Mount.Name];
            volume.Owner = _owners[volume.Name];
            var main = use.Main == use.Service.Name ? use.Service : counted.GetValueOrDefault(use.Main, use.Service);
            var isKnown = volume.Writers.Contains(use.Service.Name);
            if (!use.Mount.IsReadOnly && !isKnown && main is not { Count: Count.Number { Value: 0 }, Min: 0 })
                (main.IsSingle ? volume.SingleWriters : volume.ReplicatedWriters).Add(use.Service.Name);
        }
        return new() { Version = Version, Volumes = { volumes.Values } };
    }
}
