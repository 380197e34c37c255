using Crux.Khan.Model;

namespace Crux.Intent.Snapshots;

/// <summary>A volume or a mount, and where a program sees it.</summary>
/// <param name="Source">A path of the node, or the owner and the name of a volume. It identifies the data.</param>
/// <param name="Target">Empty for a volume without <c>at</c>.</param>
/// <param name="Words">How a message names it.</param>
internal sealed record StoragePlace(string Source, string Target, bool MayHoldData, string Words)
{
    public static List<StoragePlace> Of(Service service)
    {
        var program = service.Program;
        var owner = HordeNames.LocalOf(program.Beside ?? service.Name);
        var volumes = program.AllVolumes.Select(it => new StoragePlace(
            $"{owner} {it.Name}",
            it.Path,
            true,
            $"the volume {owner}.0.{it.Name}"
        ));
        var mounts = program.Container.Mounts.Select(it => new StoragePlace(
            it.Source,
            it.Target,
            !it.IsReadOnly,
            $"the mount {it.Source}"
        ));
        return [.. volumes, .. mounts];
    }

    /// <summary>Whether a path in the container is this one, or below it.</summary>
    public bool Covers(string path) =>
        Target.Length > 0 && $"{path}/".StartsWith($"{Target}/", StringComparison.Ordinal);
}
