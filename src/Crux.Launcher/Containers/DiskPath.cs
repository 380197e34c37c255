using Crux.Linux;

namespace Crux.Launcher.Containers;

/// <summary>A path within its file system. It is the same in every mount namespace, so it finds the files of another container.</summary>
/// <param name="Path">With a final slash.</param>
/// <param name="IsWritable">Whether the mount through which it was reached is.</param>
internal sealed record DiskPath(string Device, string Path, bool IsWritable)
{
    /// <summary>Null if it is no absolute path, as for a pipe or a socket.</summary>
    /// <param name="mounts">Those of the process that knows the path.</param>
    public static DiskPath? Of(string path, IEnumerable<MountEntry> mounts)
    {
        var seen = WithSlash(path);
        var mount = mounts
            .Where(it => seen.StartsWith(WithSlash(it.Point), StringComparison.Ordinal))
            .OrderBy(it => it.Point.Length)
            .LastOrDefault();
        if (mount is null)
            return null;
        var below = seen[WithSlash(mount.Point).Length..];
        return new(mount.Device, WithSlash(mount.Root) + below, mount.IsWritable);
    }

    /// <summary>That of a folder, and those of the file systems that are mounted below it.</summary>
    public static List<DiskPath> AllOf(string folder, IReadOnlyList<MountEntry> mounts) =>
        [
            .. mounts
                .Select(mount => mount.Point)
                .Where(point => point.StartsWith(WithSlash(folder), StringComparison.Ordinal))
                .Prepend(folder)
                .Select(path => Of(path, mounts))
                .OfType<DiskPath>(),
        ];

    public bool Contains(DiskPath inner) =>
        inner.Device == Device && inner.Path.StartsWith(Path, StringComparison.Ordinal);

    private static string WithSlash(string path) => path.EndsWith('/') ? path : $"{path}/";
}
