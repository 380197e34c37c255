using Crux.Contracts.Instances;
using Crux.Intent.Lists;
using Crux.Khan.Model;

namespace Crux.Intent.Snapshots;

/// <summary>Finds the changes that would give a named volume a second writer, or that no node could run.</summary>
/// <param name="storage">Of the list as it would be.</param>
internal sealed class NamedVolumeRules(IntentSnapshot intent, AppliedList list, ListStorage storage)
{
    /// <param name="findPresent">The version of a service that should run now; null for a new service.</param>
    public IEnumerable<Objection> Check(Service service, Func<string, ListedService?> findPresent)
    {
        // A sidecar has as many instances as its main service.
        var uses =
            from other in list.Services.Select(it => it.Statement)
            where other.Name == service.Name || other.Program.Beside == service.Name
            from mount in other.Program.NamedVolumes
            select new VolumeUse(other, mount, storage.IdOf(other, mount));
        var growth = uses.Where(use => !service.IsSingle && GainsWriter(use, findPresent))
            .GroupBy(use => use.Service.Name)
            .Select(ObjectToGrowth);
        var own = uses.Where(use => use.Service.Name == service.Name);
        var found = growth.Concat(own.SelectMany(use => new[] { CheckOtherList(use), CheckLeftBehind(use) }));
        return found.Append(CheckNodes(service)).Append(CheckOwn(service)).OfType<Objection>();
    }

    private static string NameOf(string name) => HordeNames.LocalOf(name);

    private static Objection Object(string service, string text, string flag = "") => new(NameOf(service), text, flag);

    private bool HasData(VolumeId id) => intent.Volumes.GetValueOrDefault(id.ToString()) is { Created: true };

    private bool GainsWriter(VolumeUse use, Func<string, ListedService?> findPresent)
    {
        var name = use.Service.Name;
        var known = intent.NamedVolumesAt(use.Id.Service).Select(it => it.Volume).Where(it => it.Id == use.Id).ToList();
        if (!use.Mount.IsStorage || known.Exists(it => it.ReplicatedWriters.Contains(name)))
            return false;

        // An instance that was applied a moment ago may have data that the store does not know of yet.
        var runsAlone =
            findPresent(use.Main)?.Statement is { IsSingle: true, Count: not Count.Number { Value: 0 } }
            && findPresent(name)?.Statement.Program.AllVolumes.Any(it => it.Name == use.Mount.Name) is true;
        var wasOwn = known.Count == 0 && use.Id.Service == use.Main && HasData(use.Id);
        return runsAlone || wasOwn || known.Exists(it => it.SingleWriters.Contains(name));
    }

    private static Objection ObjectToGrowth(IGrouping<string, VolumeUse> uses)
    {
        var names = string.Join(", ", uses.Select(use => use.Mount.Name));
        var volumes = uses.Count() == 1 ? $"the volume {names}" : $"the volumes {names}";
        return Object(
            uses.First().Main,
            $"Several instances of {NameOf(uses.Key)} would write to {volumes} at once, which destroys a database. "
                + "If that is safe here, as for uploads, add 'shared' to its 'mount' line. In a Compose file, give the volume, or the entry in its long form, 'x-crux: shared'."
        );
    }

    private Objection? CheckOtherList(VolumeUse use)
    {
        var other = intent.FindOtherUser(use.Id, list.Name)
            ?? intent
                .Services.FirstOrDefault(it =>
                    it.Name == use.Id.Service && it.List != list.Name && it.Statement.Program.Volumes.Count > 0
                )
                ?.List;
        if (other is not null)
            return Object(
                use.Service.Name,
                $"The volume {NameOf($"{use.Id}")} is in a folder that the list '{NameOf(other)}' uses. "
                    + "Two lists can't share a volume, so put the services into one list."
            );

        // A mistyped name would start the service with nothing.
        var isMissing = use.Mount.Volume.Origin is not null && !intent.Volumes.ContainsKey($"{use.Id}");
        var isNew = intent.NamedVolumesAt(use.Id.Service).All(it => it.Volume.Id != use.Id);
        return isMissing && isNew && list.Services.All(it => it.Name != use.Id.Service)
            ? Object(
                use.Service.Name,
                $"The flock has no volume {NameOf($"{use.Id}")}; see 'crux volume ls'. To start with an empty one, add {Objection.SwitchVolumes}.",
                Objection.SwitchVolumes
            )
            : null;
    }

    // A list takes over one volume, and each of several replicas had its own.
    private Objection? CheckLeftBehind(VolumeUse use)
    {
        var second = use.Id with { Index = 1 };
        var isTakenOver =
            use.Id.Service == use.Main && intent.NamedVolumesAt(use.Id.Service).All(it => it.Volume.Id != use.Id);
        return isTakenOver && HasData(second)
            ? Object(
                use.Service.Name,
                $"All instances of {NameOf(use.Service.Name)} would get {NameOf($"{use.Id}")}, and none the data in {NameOf($"{second}")}. "
                    + $"If that is meant, add {Objection.SwitchVolumes}.",
                Objection.SwitchVolumes
            )
            : null;
    }

    private Objection? CheckOwn(Service service) =>
        service.Program.Volumes.Count > 0 && intent.FindOtherUser(new(service.Name, 0, "any"), list.Name) is { } other
            ? Object(
                service.Name,
                $"The list '{NameOf(other)}' keeps a volume under the name {NameOf(service.Name)}. Give this service another name."
            )
            : null;

    private Objection? CheckNodes(Service service)
    {
        var placed = storage
            .IdsOf(service)
            .Where(HasData)
            .Select(id => (Id: NameOf($"{id}"), Binding: intent.Volumes[$"{id}"]))
            .DistinctBy(it => it.Binding.NodeId)
            .ToList();
        return placed is [var one, var other, ..]
            ? Object(
                service.Name,
                $"{NameOf(service.Name)} would need {one.Id} on {one.Binding.Node} and {other.Id} on {other.Binding.Node}. "
                    + $"Bring them together first, with 'crux volume move {other.Id} --to {one.Binding.Node} --wait'."
            )
            : null;
    }
}
