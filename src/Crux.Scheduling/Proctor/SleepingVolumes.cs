using Crux.Contracts.Instances;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Khan.Model;
using Crux.Scheduling.Volumes;

namespace Crux.Scheduling.Proctor;

/// <summary>Tells the data of a sleeping service from data that nothing needs, which an operator may delete.</summary>
internal static class SleepingVolumes
{
    /// <param name="volume">With its users. It may be a mount.</param>
    public static void Mark(VolumeState volume, Catalog catalog)
    {
        if (volume.State == VolumeStates.Unused && UsersOf(volume, catalog).Any(user => Sleeps(user, catalog)))
            volume.State = VolumeStates.Asleep;
    }

    private static IEnumerable<ListedService> UsersOf(VolumeState volume, Catalog catalog)
    {
        foreach (var user in volume.Users.Select(name => Find(name, catalog)).OfType<ListedService>())
            yield return user;
        if (
            VolumeId.TryParse(volume.Id, out var id)
            && Find(id.Service, catalog) is { } owner
            && Has(owner, id, catalog)
        )
            yield return owner;
    }

    // A lower count or a removed line leaves a volume behind.
    private static bool Has(ListedService service, VolumeId id, Catalog catalog)
    {
        if (MainOf(service, catalog)?.Statement.Count is Count.Number count && id.Index >= count.Value)
            return false;
        return service.Statement.Program.Volumes.Any(volume => volume.Name == id.Name)
            || catalog.Intent.BindingMountsOf(service).Exists(mount => mount.Name == id.Name);
    }

    private static bool Sleeps(ListedService service, Catalog catalog) =>
        MainOf(service, catalog)?.Statement.Sleeps == true;

    private static ListedService? MainOf(ListedService service, Catalog catalog) =>
        service.Statement.Program.Beside is { } main ? Find(main, catalog) : service;

    private static ListedService? Find(string name, Catalog catalog) =>
        catalog.Services.GetValueOrDefault(name)?.Effective;
}
