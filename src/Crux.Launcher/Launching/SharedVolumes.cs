using Crux.Contracts.Instances;
using Crux.Launcher.Containers;
using Crux.Launcher.Protocol;
using Crux.Linux;

namespace Crux.Launcher.Launching;

/// <summary>Mounts the volumes of a main instance for its sidecar, so that the files appear as the sidecar's own.</summary>
internal static class SharedVolumes
{
    /// <summary>Covers each volume's path. Call it inside the sidecar's view, after those paths have been exposed.</summary>
    /// <param name="owner">Whom the sidecar's processes start as.</param>
    /// <exception cref="InstanceRefusedException">The file system can't map owners.</exception>
    public static void Mount(StoredSpec sidecar, (uint User, uint Group) owner, Func<VolumeSpec, string> pathOf)
    {
        var spec = sidecar.Start.Spec;
        foreach (var volume in spec.Beside.Volumes)
        {
            var path = pathOf(volume);
            // Between containers each file keeps its number. A plain program has one uid, which stands for the directory's owner.
            using var owners =
                spec.Image && sidecar.MainBlock != 0
                    ? UserNamespace.CreateForMount(
                        sidecar.MainBlock,
                        sidecar.User,
                        sidecar.MainBlock,
                        sidecar.User,
                        UserBlocks.Size
                    )
                    : UserNamespace.CreateForMount(
                        Libc.OwnerOf(path),
                        owner.User,
                        Libc.OwnersOf(path).Group,
                        owner.Group,
                        count: 1
                    );
            using var source = Libc.Open(path, Libc.PathOnly);
            using var tree = MountTree.Clone(source, volume.ReadOnly);
            if (!MountTree.TryMapOwners(tree, owners))
                throw new InstanceRefusedException(
                    $"{path} can't be shared. That needs Linux 5.19, and ext4, XFS or Btrfs."
                );
            MountTree.Attach(tree, path);
        }
    }

    /// <summary>Fills from the sidecar's image each empty volume that its main instance only keeps for it. The caller holds the owner's lock.</summary>
    /// <param name="live">The instances that are not stopped.</param>
    public static void FillUnused(
        LauncherSite site,
        StoredSpec sidecar,
        InstanceSpec main,
        IEnumerable<InstanceSpec> live
    )
    {
        var spec = sidecar.Start.Spec;
        foreach (
            var volume in spec.Beside.Volumes.Where(volume =>
                spec.Container?.FilledVolumes.Contains(volume.Name) is true
            )
        )
        {
            var id = SidecarRules.IdOf(spec, volume);
            var path = site.Volumes.PathOf(id);
            // The directory is replaced, so whoever has mounted it would lose it.
            var isUsed =
                main.Volumes.Any(own => own.Name == volume.Name && own.Path.Length > 0)
                || live.Any(other => other.Beside?.Volumes.Any(it => SidecarRules.IdOf(other, it) == id) is true);
            if (isUsed || Directory.EnumerateFileSystemEntries(path).Any())
                continue;
            var image = new UnpackedImage(site.Artifacts, spec);
            var fresh = Path.Join(Path.GetDirectoryName(path), ".new");
            RootedTree.Remove(fresh);
            Directory.CreateDirectory(fresh, Modes.Private);
            image.Fill(volume.Path, fresh, sidecar.MainBlock);
            var (user, group, mode) = image.AccessOf(volume);
            Libc.GiveTo(fresh, sidecar.MainBlock + user, sidecar.MainBlock + group);
            File.SetUnixFileMode(fresh, mode);
            // The kernel refuses if somebody has written into the volume meanwhile.
            Libc.Demand(Libc.Rename(fresh, path), $"fill {path}");
            Libc.Flush(Path.GetDirectoryName(path)!);
        }
    }
}
