using Crux.Contracts.Instances;
using Crux.Intent.Lists;
using Crux.Khan.Model;

namespace Crux.Intent.Snapshots;

/// <summary>The storage that only one version of a service has at a time. A new image may convert it, so that the old one can't read it.</summary>
/// <remarks>A published program counts as an image here.</remarks>
public static class UnsharedStorage
{
    /// <summary>Whether a statement has any. Replicas share a named volume between two versions in each rollout.</summary>
    public static bool IsIn(Service service) =>
        service.Program.Volumes.Count > 0
        || service.Program.SharedVolumes.Any(volume => !volume.IsReadOnly)
        || service.Program.StorageMounts.Any()
        || (service.IsSingle && service.Program.NamedVolumes.Any(mount => mount.IsStorage));

    /// <summary>Whether <paramref name="next"/> is another image, on storage that <paramref name="present"/> has had to itself.</summary>
    public static bool PassesToOtherImage(ListedService present, ListedService next) =>
        !next.IsJob
        && present.Artifact.Checksum != next.Artifact.Checksum
        && IsIn(present.Statement)
        && IsIn(next.Statement);

    /// <summary>The ids of the volumes and the sources of the mounts that an instance writes to, and no other service does.</summary>
    /// <remarks>A job does not count as another writer: a migration or a backup does not read the files of two versions.</remarks>
    public static IEnumerable<string> ListOwn(ListedService service, int index, IntentSnapshot intent)
    {
        var statement = service.Statement;
        var program = statement.Program;
        var ofBlock = program
            .Volumes.Select(volume => volume.Name)
            .Concat(program.SharedVolumes.Where(volume => !volume.IsReadOnly).Select(volume => volume.Name))
            .Select(name => new VolumeId(program.Beside ?? service.Name, index, name));

        var list = intent.Lists.GetValueOrDefault(service.List);
        var storage = ListStorage.Of(intent, list, name => name == service.Name ? service : null);
        var named = program
            .NamedVolumes.Where(mount => mount.IsStorage && statement.IsSingle)
            .Select(mount => storage.IdOf(statement, mount))
            .Where(id => !storage.Uses.Any(use => use.Id == id && !use.Mount.IsReadOnly && IsOther(use.Service)));

        var ofOthers = (list?.WithMounts ?? [])
            .Where(other => IsOther(other.Statement))
            .SelectMany(other => other.Statement.Program.Container.Mounts.Where(mount => !mount.IsReadOnly))
            .Select(mount => mount.Source);
        var mounts = program.StorageMounts.Select(mount => mount.Source).Except(ofOthers);
        return ofBlock.Concat(named).Select(id => $"{id}").Concat(mounts);

        bool IsOther(Service other) => other.Name != service.Name && !other.Program.IsJob;
    }
}
