using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Khan.Model;

namespace Crux.Backups.Rules;

/// <summary>
/// How one folder of volumes is backed up. Several statements may have a say in that, and the one that asks for more wins.
/// It reads only lists with a valid signature.
/// </summary>
internal sealed class FolderSettings
{
    /// <summary>The service that has volumes or mounts of its own under the folder's name.</summary>
    private readonly ListedService? _own;

    private readonly List<(ListedService Service, VolumeMount Mount)> _named;

    public FolderSettings(Catalog catalog, string owner)
    {
        var users = (catalog.GroupAt(owner)?.Uses ?? []).Select(use => use.Service.Name).Distinct();
        _named =
        [
            .. from name in users
            let service = catalog.Services.GetValueOrDefault(name)?.Effective
            from mount in service?.Statement.Program.NamedVolumes ?? []
            where catalog.StorageOf(service!.List).IdOf(service.Statement, mount).Owner == owner
            select (service, mount),
        ];
        var own = SiteSubjects.ServiceOf(catalog, owner);
        var hasOwn =
            own is not null && own.Statement.Program.Volumes.Count + catalog.Intent.BindingMountsOf(own).Count > 0;
        _own = hasOwn || _named.Count == 0 ? own : null;
    }

    /// <summary>Null if no list uses the folder, so that its data does not change.</summary>
    public SnapshotSettings? Merged
    {
        get
        {
            if (_named.Count == 0)
                return _own?.Statement.Program.Snapshots;
            var writers = _named
                .Where(it => !it.Mount.IsReadOnly)
                .Select(it => it.Service)
                .Append(_own)
                .OfType<ListedService>();
            var stated = _named
                .Select(it => it.Mount.Volume.Snapshots)
                .Concat(writers.Select(it => it.Statement.Program.Snapshots))
                .Where(it => !it.IsUnwanted)
                .ToList();
            var limits = stated.Select(it => it.FreezeLimit).Where(it => it != SnapshotSettings.Default.FreezeLimit);
            var isUnwanted =
                _own?.Statement.Program.Snapshots.IsUnwanted is not false
                && _named.GroupBy(it => it.Mount.Name).All(IsUnwanted);
            return new()
            {
                IsUnwanted = isUnwanted,
                Schedule = isUnwanted ? null : stated.Select(it => it.Schedule).OfType<Schedule>().FirstOrDefault(),
                Keep = stated.Select(it => it.Keep).DefaultIfEmpty().Max(),
                FreezeLimit = limits.DefaultIfEmpty(SnapshotSettings.Default.FreezeLimit).Max(),
            };
        }
    }

    /// <summary>The services that have a <c>before snapshot</c> line, each with its settings.</summary>
    public IEnumerable<(string Service, SnapshotSettings Settings)> Commands =>
        _named
            .Select(it => it.Service)
            .Prepend(_own)
            .OfType<ListedService>()
            .Distinct()
            .Select(it => (it.Name, it.Statement.Program.Snapshots))
            .Where(it => it.Snapshots.Command.Count > 0);

    // Its own statement says so, or every service that writes to it.
    private static bool IsUnwanted(IEnumerable<(ListedService Service, VolumeMount Mount)> users)
    {
        var settings = users.First().Mount.Volume.Snapshots;
        var writers = users.Where(it => !it.Mount.IsReadOnly).ToList();
        return settings.IsUnwanted
            || (
                settings.Schedule is null
                && writers.Count > 0
                && writers.TrueForAll(it => it.Service.Statement.Program.Snapshots.IsUnwanted)
            );
    }
}
