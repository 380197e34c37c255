using Crux.Contracts.Instances;
using Crux.Launcher.Launching;
using Crux.Linux;
using Microsoft.Win32.SafeHandles;

namespace Crux.Launcher.Containers;

/// <summary>The folders that came as archives. Like an image, each is unpacked once for all instances, and mounted read-only with their uids.</summary>
public sealed class ArchiveMounts : IDisposable
{
    private readonly List<(FolderSpec Folder, SafeFileHandle Mount)> _mounts = [];

    /// <summary>Call it outside the instance's view.</summary>
    public static ArchiveMounts Open(InstanceSpec spec, ArtifactStore artifacts)
    {
        var opened = new ArchiveMounts();
        try
        {
            foreach (var folder in spec.ArchivedFolders)
                opened._mounts.Add((folder, UserNamespace.Detach(artifacts.PathOf(folder))));
            return opened;
        }
        catch
        {
            opened.Dispose();
            throw;
        }
    }

    /// <summary>Mounts them below <paramref name="bundle"/>, inside the instance's view.</summary>
    public List<BindMount> Attach(string bundle, SafeFileHandle users)
    {
        List<BindMount> binds = [];
        foreach (var (folder, mount) in _mounts)
        {
            var place = Directory.CreateDirectory(Path.Join(bundle, $"archive{binds.Count}")).FullName;
            UserNamespace.AttachMapped(mount, users, place);
            var source = folder.IsFile ? Path.Join(place, FolderRules.SingleFile) : place;
            binds.Add(new(source, folder.Path, IsWritable: false));
        }
        return binds;
    }

    public void Dispose() => _mounts.ForEach(it => it.Mount.Dispose());
}
