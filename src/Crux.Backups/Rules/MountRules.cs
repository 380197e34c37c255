using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Khan.Model;

namespace Crux.Backups.Rules;

/// <summary>Which writable mounts are in an instance's snapshots, and where a restore puts them.</summary>
/// <remarks>An instance's mounts include those of its sidecars. Paths come from signed lists wherever there is one.</remarks>
internal static class MountRules
{
    /// <summary>The paths that a snapshot holds, by their names in it.</summary>
    public static Dictionary<string, string> SavedOf(Catalog catalog, string owner) =>
        SiteSubjects.ServiceOf(catalog, owner) is { } service
            ? SavedOf(catalog.Intent, service)
                .DistinctBy(mount => mount.Name)
                .ToDictionary(mount => mount.Name, mount => mount.Source)
            : [];

    public static IEnumerable<UnprotectedMount> ListUnprotected(Catalog catalog)
    {
        var services = catalog
            .Services.Values.Select(it => it.Effective)
            .OfType<ListedService>()
            .Where(it => it.Statement.Program is { Beside: null, Snapshots.IsUnwanted: false });
        foreach (var service in services.OrderBy(it => it.Name, StringComparer.Ordinal))
        {
            var open = WritableOf(catalog.Intent, service)
                .Where(mount => mount.IsSaved != false)
                .Select(mount => mount.Source);
            foreach (var path in open.Except(SavedOf(catalog.Intent, service).Select(mount => mount.Source)))
                yield return new() { Service = service.Name, Path = path };
        }
    }

    public static IEnumerable<(VolumeId Id, VolumeBinding Binding)> BindingsOf(
        IntentSnapshot intent,
        string? owner = null
    ) => SiteSubjects.Parse(intent.Mounts, owner);

    /// <summary>For each name in a snapshot that is a mount of the order's instance, its path. The other names become volumes.</summary>
    /// <remarks>The path is empty if the node has another instance's restored data there, which must stay.</remarks>
    public static Dictionary<string, string> DestinationsOf(
        Catalog catalog,
        RestoreOrder order,
        IEnumerable<string> names
    )
    {
        var others = BindingsOf(catalog.Intent)
            .Where(it => it.Id.Owner != order.Owner && it.Binding.Created && it.Binding.NodeId == order.NodeId)
            .Where(it => HordeNames.HordeOf(it.Id.Service) == HordeNames.HordeOf(order.Owner))
            .Select(it => it.Binding.Path)
            .ToHashSet();
        var keepsOthers = order is { IsLost: true, Overwrites: false };
        return Match(catalog, order.Owner, names)
            .ToDictionary(it => it.Key, it => keepsOthers && others.Contains(it.Value.Source) ? "" : it.Value.Source);
    }

    /// <summary>For each name in a snapshot, the instance's mount of that name, or else its only one with the same last part.</summary>
    public static Dictionary<string, MountLine> Match(Catalog catalog, string owner, IEnumerable<string> names)
    {
        // After 'crux delete', only the bindings know the paths.
        var service = SiteSubjects.ServiceOf(catalog, owner);
        var free = service is not null
            ? catalog.Intent.BindingMountsOf(service)
            :
            [
                .. BindingsOf(catalog.Intent, owner)
                    .Select(it => new MountLine(it.Binding.Path, "", IsReadOnly: false)),
            ];
        var matched = free.Where(mount => names.Contains(mount.Name))
            .DistinctBy(mount => mount.Name)
            .ToDictionary(mount => mount.Name);
        var open = names.Except(matched.Keys).ToList();
        var left = free.Where(mount => service is not null && !matched.ContainsKey(mount.Name)).ToList();
        foreach (var name in open)
        {
            if (left.FindAll(mount => mount.ResemblesName(name)) is [var only] && open.Count(only.ResemblesName) == 1)
                matched[name] = only;
        }
        return matched;
    }

    // A path that nobody has named may be terabytes of films, or a socket. A schedule without a volume can only mean the mounts.
    private static IEnumerable<MountLine> SavedOf(IntentSnapshot intent, ListedService service)
    {
        var isImplied =
            service.Statement.Program is { Volumes.Count: 0, NamedVolumes.Count: 0, Snapshots.Schedule: not null };
        var bound = intent.BindingMountsOf(service).Select(mount => mount.Source).ToList();
        return WritableOf(intent, service).Where(mount => bound.Contains(mount.Source) && (mount.IsSaved ?? isImplied));
    }

    private static IEnumerable<MountLine> WritableOf(IntentSnapshot intent, ListedService service)
    {
        var sidecars = (intent.Lists.GetValueOrDefault(service.List)?.WithMounts ?? [])
            .Select(it => it.Statement.Program)
            .Where(program => program.Beside == service.Name && !program.Snapshots.IsUnwanted);
        return sidecars
            .Prepend(service.Statement.Program)
            .SelectMany(program => program.Container.Mounts)
            .Where(mount => !mount.IsReadOnly);
    }
}
