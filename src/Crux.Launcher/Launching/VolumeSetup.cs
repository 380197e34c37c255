using Crux.Contracts.Instances;
using Crux.Launcher.Containers;
using Crux.Launcher.Protocol;
using Crux.Linux;

namespace Crux.Launcher.Launching;

/// <summary>Creates and fills the volumes of one start. The caller holds the locks of their owners.</summary>
/// <param name="withNewUser">Draws free uids for a folder that has none.</param>
internal sealed class VolumeSetup(LauncherSite site, StoredSpec stored, Action<Action<uint>> withNewUser)
{
    /// <summary>Followed by a volume's name: a complete copy from an image, whose entries are yet to be moved into that volume.</summary>
    private const string Filling = ".filling-v1-";

    private readonly InstanceSpec _spec = stored.Start.Spec;
    private readonly List<VolumeId> _created = [];

    private IEnumerable<VolumeSpec> Volumes => _spec.Volumes.Concat(_spec.NamedVolumes);

    private UnpackedImage? Image => field ??= _spec.Image ? new(site.Artifacts, _spec) : null;

    /// <summary>It records the uids of the named volumes in the stored spec.</summary>
    /// <exception cref="InstanceRefusedException">The instance may not have one of them now.</exception>
    public void Prepare()
    {
        if (_spec.NamedVolumes.Count > 0 && site.Isolation is { Users: true, Mounts: false })
            throw new InstanceRefusedException(
                "A volume of the list needs a launcher that may create mount namespaces. Give it CAP_SYS_ADMIN."
            );
        foreach (var volume in Volumes)
        {
            var id = _spec.IdOf(volume);
            if (_spec.HasUserOfVolumes && id.Owner == _spec.SlotName)
                Create(volume, site.Volumes.UserOf(id.Owner) ?? stored.User);
            else if (site.Volumes.UserOf(id.Owner) is { } user)
                Create(volume, user);
            else
                withNewUser(drawn => Create(volume, drawn));
        }
        foreach (var volume in _spec.Beside?.Volumes.Where(_ => stored.MainBlock != 0) ?? [])
            FillIfEmpty(volume, stored.MainBlock);
    }

    /// <summary>Call it once the instance has started.</summary>
    public void Confirm()
    {
        foreach (var volume in Volumes)
            site.Volumes.Confirm(_spec.IdOf(volume));
    }

    /// <summary>Removes the volumes that this start has created.</summary>
    public void Undo() => _created.ForEach(site.Volumes.Remove);

    private void Create(VolumeSpec volume, uint user)
    {
        var id = _spec.IdOf(volume);
        var isNamed = volume.Owner.Length > 0;
        if (isNamed || user != stored.User)
            stored.VolumeUsers[id.Owner] = user;
        if (site.Volumes.Create(id, user, path => Fill(volume, path, user)))
            _created.Add(id);
        else if (isNamed)
            FillIfEmpty(volume, user);
    }

    private bool IsFilled(VolumeSpec volume) => _spec.Container?.FilledVolumes.Contains(volume.Name) is true;

    private void Fill(VolumeSpec volume, string path, uint firstUser)
    {
        // A copy that a crash has cut short.
        RootedTree.Empty(path);
        if (IsFilled(volume))
            Image?.Fill(ContainerPaths.Of(volume), path, firstUser);
        SetAccess(volume, path, firstUser);
    }

    private void SetAccess(VolumeSpec volume, string path, uint firstUser)
    {
        var (user, group, mode) = Image?.AccessOf(volume) ?? (0, 0, Modes.Private);
        if (site.Isolation.Users)
            Libc.GiveTo(path, firstUser + user, firstUser + group);
        File.SetUnixFileMode(path, mode);
    }

    // As with Docker, whichever image has files at the place fills the volume, in any order of the starts.
    private void FillIfEmpty(VolumeSpec volume, uint firstUser)
    {
        if (!IsFilled(volume))
            return;
        var id = _spec.IdOf(volume);
        var path = site.Volumes.PathOf(id);
        var folder = site.Volumes.FolderOf(id.Owner);
        var copy = Path.Join(folder, Filling + id.Name);
        if (!Directory.Exists(copy))
        {
            if (Directory.EnumerateFileSystemEntries(path).Any() || Image?.HasDirectory(volume) is not true)
                return;
            var fresh = Directory.CreateDirectory(Path.Join(folder, VolumeStore.Unfinished), Modes.Private).FullName;
            Fill(volume, fresh, firstUser);
            SetAccess(volume, path, firstUser);
            Directory.Move(fresh, copy);
            Libc.Flush(folder);
        }

        // Others may have the volume mounted. So it stays the same directory, and root writes through nothing that they put there.
        foreach (var name in RawFiles.List(copy))
            RawFiles.TryMove(Path.Join(copy, name), Path.Join(path, name));
        Libc.Flush(path);
        RootedTree.Remove(copy);
        Libc.Flush(folder);
    }
}
