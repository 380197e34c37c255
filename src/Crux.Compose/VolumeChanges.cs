using Crux.Compose.Translating;
using Crux.Khan;
using Crux.Khan.Model;

namespace Crux.Compose;

/// <summary>Finds the data that a changed list would leave behind. In Compose a volume belongs to its project, and in Crux to a service.</summary>
public static class VolumeChanges
{
    /// <summary>For each volume that a renamed service would leave behind: the line of the new list, and a sentence.</summary>
    /// <param name="existing">The flock's volumes, such as <c>shop-db.0.data</c>.</param>
    /// <param name="others">The flock's other lists, whose names may start with this project's.</param>
    public static IEnumerable<(int Line, string Text)> FindUnused(
        string project,
        KhanList next,
        IReadOnlyList<string> existing,
        IEnumerable<KhanList> others
    )
    {
        var named = others.Append(next).SelectMany(FirstVolumesOf).Select(volume => volume.Id);
        var left = existing.Where(id => id.StartsWith($"{project}-", StringComparison.Ordinal)).Except(named).ToList();
        foreach (
            var (line, id, name) in FirstVolumesOf(next)
                .DistinctBy(volume => volume.Id)
                .ExceptBy(existing, volume => volume.Id)
        )
        {
            if (left.Find(other => other.EndsWith($".0.{name}", StringComparison.Ordinal)) is { } earlier)
                yield return (line, $"It would start with the empty volume {id}, while {earlier} may hold its data.");
        }
    }

    /// <summary>The paths at which a service has an anonymous volume.</summary>
    public static IEnumerable<string> AnonymousPathsOf(Service service, string nameInProject) =>
        service
            .Program.AllVolumes.Where(volume => volume.Name == Names.OfVolume($"{nameInProject}:{volume.Path}"))
            .Select(volume => volume.Path);

    private static IEnumerable<(string Service, (string Owner, string Name) Id, string Path)> VolumesOf(
        Service service
    ) =>
        service.Program.AllVolumes.Select(volume =>
            (service.Name, (service.Program.Beside ?? service.Name, volume.Name), volume.Path)
        );

    private static IEnumerable<(int Line, string Id, string Name)> FirstVolumesOf(KhanList list) =>
        list.Services.SelectMany(service =>
            VolumesOf(service).Select(it => (service.Line, $"{it.Id.Owner}.0.{it.Id.Name}", it.Id.Name))
        );
}
