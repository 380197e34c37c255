using Crux.Compose.Translating;
using Crux.Khan;
using Crux.Khan.Model;

namespace Crux.Compose;

/// <summary>Finds the data that a changed list would leave behind.</summary>
public static class VolumeChanges
{
    /// <summary>For each volume that a renamed service would leave behind: the line of the new list, and a sentence.</summary>
    /// <param name="existing">The flock's volumes that no list has as named ones, such as <c>shop-db.0.data</c>.</param>
    /// <param name="named">The names of the named volumes that the flock has for the project.</param>
    /// <param name="others">The flock's other lists, whose names may start with this project's.</param>
    public static IEnumerable<(int Line, string Text)> FindUnused(
        string project,
        KhanList next,
        IReadOnlyList<string> existing,
        IReadOnlyList<string> named,
        IEnumerable<KhanList> others
    )
    {
        var used = others.Append(next).SelectMany(list => FirstVolumesOf(list, existing)).Select(volume => volume.Id);
        var left = existing.Where(id => id.StartsWith($"{project}-", StringComparison.Ordinal)).Except(used).ToList();
        var empty = FirstVolumesOf(next, existing)
            .ExceptBy(existing, volume => volume.Id)
            .Where(volume => !named.Contains(volume.Name))
            .DistinctBy(volume => volume.Name);
        foreach (var (line, _, name) in empty)
        {
            if (left.Find(other => other.EndsWith($".0.{name}", StringComparison.Ordinal)) is { } earlier)
                yield return (line, $"Its volume {name} would start empty, while {earlier} may hold its data.");
        }
    }

    /// <summary>The paths at which a service has an anonymous volume.</summary>
    public static IEnumerable<string> AnonymousPathsOf(Service service, string nameInProject) =>
        service
            .Program.AllVolumes.Where(volume => volume.Name == Names.OfVolume($"{nameInProject}:{volume.Path}"))
            .Select(volume => volume.Path);

    // A named volume takes over that of its origin, or of any service of the list.
    private static IEnumerable<(int Line, string Id, string Name)> FirstVolumesOf(
        KhanList list,
        IReadOnlyList<string> existing
    )
    {
        var stored = existing.ToHashSet();
        var owners = list.Volumes.ToDictionary(
            volume => volume.Name,
            volume =>
                volume.Origin ?? list.Services.FirstOrDefault(it => stored.Contains($"{it.Name}.0.{volume.Name}"))?.Name
        );
        return from service in list.Services
            from volume in service.Program.AllVolumes
            let owner = owners.GetValueOrDefault(volume.Name) ?? service.Program.Beside ?? service.Name
            select (service.Line, $"{owner}.0.{volume.Name}", volume.Name);
    }
}
