using Crux.Contracts.Instances;

namespace Crux.Launcher.Containers;

/// <summary>Decides how a container gets its rendered files and its folders at their absolute paths. It does no IO.</summary>
internal static class FilePlaces
{
    /// <summary>The files that are links into <see cref="ContainerPaths.Files"/>, and so show each new version.</summary>
    public static IEnumerable<string> Linked(InstanceSpec spec) =>
        SingleFiles(spec).Where(path => !IsMounted(spec, path));

    /// <summary>The files and folders that are read-only mounts, which the program can neither change nor replace.</summary>
    public static IEnumerable<string> Mounted(InstanceSpec spec) =>
        [
            .. spec.InlineFolders.Select(copy => copy.Path).Where(path => path[0] == '/'),
            .. FoldersOfFiles(spec),
            .. SingleFiles(spec).Where(path => IsMounted(spec, path)),
        ];

    private static IEnumerable<string> FoldersOfFiles(InstanceSpec spec) =>
        spec.Container?.FileFolders.AsEnumerable() ?? [];

    // The others come with the mount of their folder.
    private static IEnumerable<string> SingleFiles(InstanceSpec spec) =>
        spec
            .Files.Select(file => file.Path)
            .Where(path => path[0] == '/' && !FoldersOfFiles(spec).Any(folder => IsBelow(path, folder)));

    // A volume would hide a link in the image. A spec without container settings keeps its links all the same.
    private static bool IsMounted(InstanceSpec spec, string path) =>
        spec.Container is { } container
        && (
            container.NoFileLinks
            || spec.ArchivedFolders.Any(folder => IsBelow(path, folder.Path))
            || spec.AllVolumes.Any(volume => IsBelow(path, ContainerPaths.Of(volume)))
        );

    private static bool IsBelow(string path, string folder) => path.StartsWith($"{folder}/", StringComparison.Ordinal);
}
