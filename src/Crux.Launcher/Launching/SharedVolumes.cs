using Crux.Contracts.Instances;
using Crux.Launcher.Protocol;
using Crux.Linux;

namespace Crux.Launcher.Launching;

/// <summary>Mounts the volumes that have other uids than the instance, so that the files appear as its own. None gets a new owner.</summary>
internal static class SharedVolumes
{
    /// <summary>Covers each such volume's path. Call it inside the instance's view, after those paths have been exposed.</summary>
    /// <param name="owner">Whom the instance's processes start as.</param>
    /// <exception cref="InstanceRefusedException">The file system can't map owners.</exception>
    public static void Mount(StoredSpec stored, (uint User, uint Group) owner, Func<VolumeSpec, string> pathOf)
    {
        var spec = stored.Start.Spec;
        var ofMain = (spec.Beside?.Volumes ?? []).Select(volume => (Volume: volume, Block: stored.MainBlock));
        var named = spec.NamedVolumes.Select(volume => (Volume: volume, Block: stored.VolumeUsers[volume.Owner]));
        var ownBlock = stored.VolumeUsers.GetValueOrDefault(spec.SlotName, stored.User);
        var own = spec.Volumes.Where(_ => ownBlock != stored.User).Select(volume => (Volume: volume, Block: ownBlock));
        foreach (var (volume, block) in ofMain.Concat(named).Concat(own))
        {
            var path = pathOf(volume);
            if (block == stored.User && (spec.Image || !volume.ReadOnly))
                continue;

            // Between containers each file keeps its number. A plain program has one uid, which stands for the directory's owner.
            using var owners =
                spec.Image && block != 0
                    ? UserNamespace.CreateForMount(block, stored.User, block, stored.User, UserBlocks.Size)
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
}
