using Crux.Contracts.Instances;

namespace Crux.Launcher.Launching;

/// <summary>The storage of one instance: its volumes, and some paths of the node. Other instances may write there too.</summary>
/// <param name="Owner">"API.INDEX".</param>
public sealed record StorageUse(string Owner, IReadOnlyCollection<string> Paths)
{
    /// <summary>"API.INDEX".</summary>
    public static string NameOf(InstanceSpec spec) => $"{InstanceName.Parse(spec.Instance).Api}.{spec.Index}";

    /// <summary>Whose volumes an instance has, also as a sidecar. With only writable mounts its own name, and with neither null.</summary>
    public static string? OwnerOf(InstanceSpec spec) =>
        SidecarRules.AllVolumesOf(spec).FirstOrDefault() is { } volume ? SidecarRules.IdOf(spec, volume).Owner
        : spec.WrittenPaths().Any() ? NameOf(spec)
        : null;

    /// <summary>What a copy will replace.</summary>
    public static StorageUse Of(IncomingCopy copy) =>
        new(copy.Owner, [.. copy.Mounts.Values.Where(path => path.Length > 0)]);

    /// <summary>Whether an instance can write to any of it.</summary>
    public bool IsUsedBy(InstanceSpec spec) => Overlaps(OwnerOf(spec), spec.WrittenPaths());

    public bool Overlaps(string? owner, IEnumerable<string> paths) =>
        owner == Owner || paths.Any(path => Paths.Any(own => IsWithin(path, own) || IsWithin(own, path)));

    private static bool IsWithin(string inner, string outer) =>
        $"{inner}/".StartsWith($"{outer}/", StringComparison.Ordinal);
}
