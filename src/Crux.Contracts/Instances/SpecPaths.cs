namespace Crux.Contracts.Instances;

/// <summary>The paths of its node that an instance uses.</summary>
public static class SpecPaths
{
    /// <summary>The sources of its writable mounts.</summary>
    public static IEnumerable<string> WrittenPaths(this InstanceSpec spec) =>
        spec.Container?.Mounts.Where(mount => !mount.ReadOnly).Select(mount => mount.Source) ?? [];
}
