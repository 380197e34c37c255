using Crux.Intent.Lists;
using Crux.Khan.Model;

namespace Crux.Intent.Snapshots;

/// <summary>What a service's mounts have to do with the other services of its list.</summary>
public static class ListMounts
{
    /// <summary>Its own mounts, and those of its sidecars, which run wherever it does.</summary>
    public static IReadOnlyList<MountLine> MountsOf(this IntentSnapshot intent, ListedService service)
    {
        var own = service.Statement.Program.Container.Mounts;
        var others = WithMounts(intent, service);
        if (others.Count == 0)
            return own;
        var sidecars = others.Select(other => other.Statement.Program).Where(program => program.Beside == service.Name);
        return [.. own, .. sidecars.SelectMany(program => program.Container.Mounts)];
    }

    /// <summary>The mounts that bind each of its instances to a node. With <c>on</c>, an instance has no other node anyway.</summary>
    public static List<MountLine> BindingMountsOf(this IntentSnapshot intent, ListedService service) =>
        service.Statement is { On: null, Program.Beside: null }
            ? [.. intent.MountsOf(service).Where(mount => mount.IsStorage).DistinctBy(mount => mount.Source)]
            : [];

    /// <summary>The other services that see the same files as this mount, if at least one of the two writes there.</summary>
    public static IEnumerable<string> UsersOf(this IntentSnapshot intent, ListedService service, MountLine mount) =>
        from other in WithMounts(intent, service)
        let main = other.Statement.Program.Beside ?? other.Name
        where main != service.Name && other.Statement.On is null
        where other.Statement.Program.Container.Mounts.Any(theirs => SharesData(mount, theirs))
        select main;

    private static bool SharesData(MountLine one, MountLine other) =>
        !one.IsShared
        && !other.IsShared
        && (one.IsStorage || other.IsStorage)
        && MountLine.Overlap(one.Source, other.Source);

    private static IReadOnlyList<ListedService> WithMounts(IntentSnapshot intent, ListedService service) =>
        intent.Lists.GetValueOrDefault(service.List)?.WithMounts ?? [];
}
