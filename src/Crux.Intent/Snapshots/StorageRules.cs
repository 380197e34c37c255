using Crux.Contracts.Instances;
using Crux.Intent.Lists;
using Crux.Khan.Model;

namespace Crux.Intent.Snapshots;

/// <summary>Finds the changes of a service that would start it on other data than it has, or give that data a second writer.</summary>
/// <param name="findPresent">The version of a service that should run now; null for a new service.</param>
public sealed class StorageRules(IntentSnapshot intent, AppliedList list, Func<string, ListedService?> findPresent)
{
    private const string SwitchAdvice =
        $"Undo that change, or add {Objection.SwitchVolumes}; the present data is kept either way.";

    /// <summary>By service, the volumes and mounts that may hold data. A volume has no path.</summary>
    private ILookup<string, (VolumeId Id, string Path)> Stored =>
        field ??= intent
            .Volumes.Concat(intent.Mounts)
            .Where(it => it.Value.Created)
            .Select(it => (Id: VolumeId.TryParse(it.Key, out var id) ? id : default, it.Value.Path))
            .ToLookup(it => it.Id.Service);

    private ListStorage Storage => field ??= ListStorage.Of(intent, list, findPresent);

    private ListStorage EarlierStorage =>
        field ??= ListStorage.Of(intent, intent.Lists.GetValueOrDefault(list.Name), findPresent);

    /// <summary>The named volumes that the list would mount.</summary>
    private HashSet<string> Mounted =>
        field ??= [.. list.Services.SelectMany(it => Storage.IdsOf(it.Statement)).Select(id => $"{id}")];

    public IEnumerable<Objection> Check(ListedService service)
    {
        var present = findPresent(service.Name);
        var switched = present is null ? FindLeftBehind(service) : FindSwitch(present, service);
        Objection?[] found =
        [
            switched is null ? null : Object(service, $"{switched} {SwitchAdvice}", Objection.SwitchVolumes),
            CheckGrowth(service, present),
            service.Digest == present?.Digest ? null : CheckTwin(service) ?? CheckImageVolumes(service),
            present is null ? CheckImage(service) : null,
        ];
        var ofNamed = new NamedVolumeRules(intent, list, Storage).Check(service.Statement, findPresent);
        return found.OfType<Objection>().Concat(ofNamed);
    }

    /// <summary>A job gets none, because it usually borrows a server's image for its tools.</summary>
    public static Objection? CheckImageVolumes(ListedService service)
    {
        var program = service.Statement.Program;
        if (service.IsJob || program.FindUncovered(service.Artifact.Volumes).FirstOrDefault() is not { } path)
            return null;
        var owner = program.Beside is { } main ? $" of {HordeNames.LocalOf(main)}" : "";
        var name = program.AllVolumes.Any(volume => volume.Name == "data")
            ? $"data{program.AllVolumes.Count() + 1}"
            : "data";
        return Object(
            service,
            $"The image of {NameOf(service)} keeps data in {path}, which the next update would discard. "
                + $"To keep it, add the line: volume {name}{owner} at \"{path}\" from image. If it may go, add: tmpfs \"{path}\"."
        );
    }

    private static string NameOf(ListedService service) => HordeNames.LocalOf(service.Name);

    private static Objection Object(ListedService service, string text, string flag = "") =>
        new(NameOf(service), text, flag);

    private string? FindSwitch(ListedService present, ListedService next)
    {
        var before = StoragePlace.Of(present.Statement, EarlierStorage);
        var after = StoragePlace.Of(next.Statement, Storage);
        foreach (var old in before.Where(place => place.MayHoldData))
        {
            var same = after.FindAll(place => place.Source == old.Source);
            var isTakenOver = old.Target.Length == 0 && Mounted.Contains(old.Source);
            if (same.Count == 0 && !isTakenOver && !IsOfDroppedSidecar(old, present))
                return $"{NameOf(next)} would start without {old.Words}, which has its data.";
            if (same.Count > 0 && old.Target.Length > 0 && !same.Exists(place => place.Target == old.Target))
                return $"{NameOf(next)} would no longer find {old.Words} at {old.Target}.";
        }

        var earlier = CoveringPaths(present.Statement.Program).ToHashSet();
        foreach (var path in CoveringPaths(next.Statement.Program).Where(path => !earlier.Contains(path)))
        {
            if (before.Find(old => old.MayHoldData && old.Covers(path)) is { } hidden)
                return $"The new line for {path} would hide from {NameOf(next)} what {hidden.Words} has there.";
        }
        return null;
    }

    // A read-only mount is configuration, which people put into a data directory on purpose.
    private static IEnumerable<string> CoveringPaths(ProgramSettings program) =>
        [
            .. program.AllVolumes.Select(volume => volume.Path),
            .. program.Container.Mounts.Where(mount => !mount.IsReadOnly).Select(mount => mount.Target),
            .. program.Container.Tmpfs.Select(tmpfs => tmpfs.Path),
        ];

    // A main service declares the volumes of its sidecars, and does not use them itself.
    private bool IsOfDroppedSidecar(StoragePlace place, ListedService main) =>
        place.Target.Length == 0
        && (intent.Lists.GetValueOrDefault(list.Name)?.Services ?? [])
            .Where(it => it.Statement.Program.Beside == main.Name && list.Services.All(kept => kept.Name != it.Name))
            .Any(sidecar =>
                StoragePlace.Of(sidecar.Statement, EarlierStorage).Exists(theirs => theirs.Source == place.Source)
            );

    // After 'crux delete' only the bindings say what the service had.
    private string? FindLeftBehind(ListedService service)
    {
        var program = service.Statement.Program;
        var stored = StoredBy(service);
        var volumes = program.Volumes.Select(volume => volume.Name);
        var wanted = volumes.Concat(intent.With(list).MountsOf(service).Select(mount => mount.Name)).ToHashSet();
        var left = stored.FindAll(id =>
            !Mounted.Contains($"{id}") && !(id.Service == service.Name && wanted.Contains(id.Name))
        );
        var hasAll =
            volumes
                .Concat(program.StorageMounts.Select(mount => mount.Name))
                .All(name => stored.Exists(id => id.Name == name))
            && Storage.IdsOf(service.Statement).All(id => intent.Volumes.ContainsKey($"{id}"));
        // Data that was given up earlier is no reason, as long as the service gets what it had last.
        return left.Count == 0 || (hasAll && left.Count < stored.Count)
            ? null
            : $"{NameOf(service)} would start without {HordeNames.LocalOf($"{left[0]}")}, which may hold its data.";
    }

    private List<VolumeId> StoredBy(ListedService service) =>
        [
            .. Stored[service.Name]
                .Select(it => it.Id)
                .Union(intent.WrittenBy(service.Name).Where(id => Stored[id.Service].Any(it => it.Id == id))),
        ];

    private Objection? CheckGrowth(ListedService service, ListedService? present)
    {
        var statement = service.Statement;
        var stored = Stored[service.Name].ToList();
        // An instance that was applied a moment ago may have data that the store does not know of yet.
        var mayHaveData =
            stored.Count > 0 || present?.Statement is { Count: Count.Number { Value: 1 }, Program.HasStorage: true };
        var hasHadOne =
            mayHaveData && stored.TrueForAll(it => it.Id.Index == 0) && (present is null || present.Statement.IsSingle);
        // An envoy brings a new member up to date itself.
        if (!hasHadOne || statement.IsSingle || statement.Program.Envoy is not null)
            return null;

        var mount = intent.With(list).MountsOf(service).FirstOrDefault(it => it.IsStorage);
        if (mount is not null && statement is { On: null, Apart.Count: 0 })
        {
            return Object(
                service,
                $"Several instances of {NameOf(service)} would write to {mount.Source} at once, which destroys a database. "
                    + "If that is safe here, and every node that consents to the path has the same files, add 'shared' to the mount."
            );
        }
        if (mount is null && statement.Program.Volumes.Count == 0)
            return null;
        var text =
            $"Each further instance of {NameOf(service)} would serve empty storage of its own under the same name. "
            + $"If that is meant, add {Objection.SwitchVolumes}.";
        return Object(service, text, Objection.SwitchVolumes);
    }

    // The same project under a second name, as after 'name:' was added to a Compose file.
    private Objection? CheckTwin(ListedService service)
    {
        if (service.Statement is not { On: null, Where.Count: 0, Program.Image.Length: > 0 })
            return null;
        var twins =
            from mount in service.Statement.Program.StorageMounts
            from other in intent.Lists.Values.Where(it => it.Name != list.Name).SelectMany(it => it.WithMounts)
            where other.Horde == service.Horde && other.Statement.Program.Image == service.Statement.Program.Image
            where
                other.Statement.Program.StorageMounts.Any(theirs =>
                    theirs.Source == mount.Source && theirs.Target == mount.Target
                )
            select $"{NameOf(service)} would run the same image on {mount.Source} as {NameOf(other)} does, which destroys a database. "
                + $"Delete the list '{HordeNames.LocalOf(other.List)}' first, or add 'shared' to the mount if two writers are safe.";
        return twins.Select(text => Object(service, text)).FirstOrDefault();
    }

    private Objection? CheckImage(ListedService service)
    {
        var last = intent.LastImages.GetValueOrDefault(service.Name);
        if (last is null || last.Image != service.Statement.Program.Image || last.Checksum == service.Artifact.Checksum)
            return null;
        var text =
            $"{last.Image} now names another image than the one with which {NameOf(service)} wrote its data. "
            + $"That has the id {last.Checksum}. Name it by a fixed tag or a digest, or add {Objection.Pull} to upgrade.";
        return StoredBy(service).Count > 0 ? Object(service, text, Objection.Pull) : null;
    }
}
