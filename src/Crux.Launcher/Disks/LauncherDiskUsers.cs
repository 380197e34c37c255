using Crux.Contracts.Instances;
using Crux.Launcher.Launching;
using Crux.Launcher.Replicas;

namespace Crux.Launcher.Disks;

/// <summary>Measures the launcher's folder. Only the launcher may read all of it.</summary>
internal static class LauncherDiskUsers
{
    /// <summary>Blocks until all files are counted. What lies on another file system is left out.</summary>
    public static List<DiskUser> Measure(LauncherSite site, InstanceTable table)
    {
        var instances = table.All.ToLookup(table.HasEnded);
        var used = table.UsedArtifacts.SelectMany(site.Artifacts.TreesOf).ToHashSet();
        var programs = site.Artifacts.All.SelectMany(site.Artifacts.TreesOf).Distinct().ToLookup(used.Contains);
        var volumes = site
            .Volumes.All.Select(volume => (Owner: volume.Id[..volume.Id.LastIndexOf('.')], volume.Path))
            .Where(it => !site.Volumes.IsMounted(it.Owner))
            .Concat(
                site.Replicas.Owners.Select(owner => (Owner: owner, Path: new ReplicaPaths(site.Folder, owner).Folder))
            )
            .ToLookup(it => it.Owner, it => it.Path);
        string[] ended =
        [
            .. instances[true].Select(it => it.Folder.Root),
            site.Trash.Root,
            site.Volumes.Trash.Root,
            RetiredStore.RootIn(site.Folder),
        ];
        var folders = instances[false]
            .ToLookup(it => $"{InstanceName.Parse(it.Spec.Instance).Api}.{it.Spec.Index}", it => it.Folder.Root);
        var sizes = TreeSizes.Of(
            new[] { folders, volumes }.SelectMany(Flatten).Concat(Flatten(programs)).Concat(ended),
            site.Folder
        );
        long BytesOf(IEnumerable<string> paths) => paths.Sum(sizes.GetValueOrDefault);
        return
        [
            .. folders.Select(own => new DiskUser
            {
                Kind = DiskUserKind.Instance,
                Name = own.Key,
                Bytes = BytesOf(own) + BytesOf(volumes[own.Key]),
                LogBytes = own.Sum(LogBytesIn),
                VolumeBytes = BytesOf(volumes[own.Key]),
            }),
            .. volumes
                .Where(own => !folders.Contains(own.Key))
                .Select(own => new DiskUser
                {
                    Kind = DiskUserKind.Volumes,
                    Name = $"the volumes of {own.Key}",
                    Bytes = BytesOf(own),
                    VolumeBytes = BytesOf(own),
                }),
            new()
            {
                Kind = DiskUserKind.Ended,
                Name = "ended instances",
                Bytes = BytesOf(ended),
                LogBytes = ended.Sum(LogBytesIn),
            },
            new()
            {
                Kind = DiskUserKind.Programs,
                Name = "unpacked programs",
                Bytes = BytesOf(programs[true]),
            },
            new()
            {
                Kind = DiskUserKind.UnusedPrograms,
                Name = "unused unpacked programs",
                Bytes = BytesOf(programs[false]),
            },
        ];
    }

    private static IEnumerable<string> Flatten<T>(ILookup<T, string> paths) => paths.SelectMany(group => group);

    private static long LogBytesIn(string folder) => new InstanceFolder(folder).BytesOf("log.*");
}
