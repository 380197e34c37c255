using Crux.Contracts.Instances;

namespace Crux.Launcher.Launching;

/// <summary>The volumes in one folder, and some paths of the node. Several instances may have them.</summary>
/// <param name="Owner">"API.INDEX".</param>
public sealed record StorageUse(string Owner, IReadOnlyCollection<string> Paths)
{
    /// <summary>The folders of an instance's volumes. Its writable mounts go by its own name, unless it has volumes of its main instance.</summary>
    public static IEnumerable<string> OwnersOf(InstanceSpec spec) =>
        spec.WrittenPaths().Any() && spec.Beside is not { Volumes.Count: > 0 }
            ? spec.VolumeOwners.Union([spec.SlotName])
            : spec.VolumeOwners;

    /// <summary>What a copy will replace.</summary>
    public static StorageUse Of(IncomingCopy copy) =>
        new(copy.Owner, [.. copy.Mounts.Values.Where(path => path.Length > 0)]);

    /// <summary>Whether an instance has one of the volumes, or can write to one of the paths.</summary>
    public bool IsUsedBy(InstanceSpec spec) => Overlaps(OwnersOf(spec), spec.WrittenPaths());

    /// <summary>The same without an instance that only reads named volumes, and so runs on during a snapshot.</summary>
    public bool IsWrittenBy(InstanceSpec spec)
    {
        var named = spec.NamedVolumes.Where(volume => volume.Owner == Owner).ToList();
        var onlyReads =
            named.Count > 0
            && named.TrueForAll(volume => volume.ReadOnly)
            && spec.WrittenVolumes.All(id => id.Owner != Owner);
        return onlyReads ? Overlaps([], spec.WrittenPaths()) : IsUsedBy(spec);
    }

    public bool Overlaps(IEnumerable<string> owners, IEnumerable<string> paths) =>
        owners.Contains(Owner) || paths.Any(path => Paths.Any(own => IsWithin(path, own) || IsWithin(own, path)));

    private static bool IsWithin(string inner, string outer) =>
        $"{inner}/".StartsWith($"{outer}/", StringComparison.Ordinal);
}
