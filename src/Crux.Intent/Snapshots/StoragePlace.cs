using Crux.Contracts.Instances;
using Crux.Khan.Model;

namespace Crux.Intent.Snapshots;

/// <summary>A volume or a mount, and where a program sees it.</summary>
/// <param name="Source">A path of the node, or the id of a volume. It identifies the data.</param>
/// <param name="Target">Empty for a volume without <c>at</c>.</param>
/// <param name="Words">How a message names it.</param>
internal sealed record StoragePlace(string Source, string Target, bool MayHoldData, string Words)
{
    public static List<StoragePlace> Of(Service service, ListStorage storage)
    {
        var program = service.Program;
        var owner = program.Beside ?? service.Name;
        var own = program
            .Volumes.Concat(program.SharedVolumes.Select(it => (it.Name, it.Path)))
            .Select(it => Of(new(owner, 0, it.Name), it.Path, mayHoldData: true));
        var named = program.NamedVolumes.Select(it => Of(storage.IdOf(service, it), it.Path, !it.IsReadOnly));
        var mounts = program.Container.Mounts.Select(it => new StoragePlace(
            it.Source,
            it.Target,
            !it.IsReadOnly,
            $"the mount {it.Source}"
        ));
        return [.. own, .. named, .. mounts];
    }

    private static StoragePlace Of(VolumeId id, string target, bool mayHoldData) =>
        new($"{id}", target, mayHoldData, $"the volume {HordeNames.LocalOf($"{id}")}");

    /// <summary>Whether a path in the container is this one, or below it.</summary>
    public bool Covers(string path) =>
        Target.Length > 0 && $"{path}/".StartsWith($"{Target}/", StringComparison.Ordinal);
}
