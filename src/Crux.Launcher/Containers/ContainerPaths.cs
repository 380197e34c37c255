using Crux.Contracts.Instances;

namespace Crux.Launcher.Containers;

/// <summary>Where a container sees what Crux gives it.</summary>
internal static class ContainerPaths
{
    public const string Work = "/crux/work",
        Files = "/crux/files",
        Node = "/crux/node",
        Init = "/crux/init";

    public static string Of(VolumeSpec volume) => volume.Path.Length > 0 ? volume.Path : $"/crux/volumes/{volume.Name}";
}
