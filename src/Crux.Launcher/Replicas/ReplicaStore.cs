using Crux.Contracts.Instances;
using Crux.Launcher.Disks;
using Crux.Launcher.Launching;
using Crux.Launcher.Protocol;
using Crux.Linux;
using Crux.Plumbing;
using Google.Protobuf;
using static Crux.Launcher.Replicas.ReplicaPaths.Names;

namespace Crux.Launcher.Replicas;

/// <summary>The folders of a node's copies. Each appears and disappears by a rename, so a power cut leaves it whole or gone.</summary>
/// <remarks>Thread-safe, if the caller serializes the calls for one owner.</remarks>
internal sealed class ReplicaStore(string launcher, VolumeStore volumes, RetiredStore retired)
{
    private readonly string _root = ReplicaPaths.AllIn(launcher);

    /// <summary>Ends what a crash has cut short, and returns the owners that have a copy.</summary>
    public List<string> Recover()
    {
        foreach (var paths in Names().Select(name => new ReplicaPaths(launcher, name.Split('@')[0])))
        {
            volumes.Trash.Add(paths.Creating);
            if (Directory.Exists(paths.Leaving))
                FinishLeaving(paths);
        }
        return [.. Names().Where(name => !name.Contains('@'))];
    }

    /// <exception cref="IOException">The record is damaged, or is that of a later release.</exception>
    public static StoredReplica Read(ReplicaPaths paths) =>
        StoredReplica.Parser.ParseFrom(File.ReadAllBytes(paths.Record))
            is { Version: Wire.Version, Id: not null, Peer: not null } stored
            ? stored
            : throw new IOException($"{paths.Record} has an unknown format.");

    /// <exception cref="IOException">The disk lacks the room, or refuses.</exception>
    public StoredReplica Create(ReplicaPaths paths, ReplicaCall call)
    {
        var stored = new StoredReplica
        {
            Version = Wire.Version,
            Id = call.Id,
            Peer = call.Peer,
            SizeBytes = call.SizeBytes,
        };
        Directory.CreateDirectory(_root, Modes.Private);
        Trash.Delete(paths.Creating);
        if (DiskRoom.Of(_root).FreeBytes < BackingFiles.RoomFor(call.SizeBytes))
            retired.Remove(paths.Owner);
        try
        {
            var files = new BackingFiles(Directory.CreateDirectory(paths.Creating, Modes.Private).FullName);
            files.Allocate(call.SizeBytes);
            files.CreateMetadata();
            DurableFile.Replace(Path.Combine(paths.Creating, Record), stored.ToByteArray());
            Directory.Move(paths.Creating, paths.Folder);
        }
        finally
        {
            Trash.Delete(paths.Creating);
        }
        Libc.Flush(_root);
        Libc.Flush(Path.GetDirectoryName(_root)!);
        return stored;
    }

    public void Retire(ReplicaPaths paths) => retired.Add(paths.Folder, paths.Owner);

    /// <summary>Makes the copy's finished export the owner's folder, and retires the rest.</summary>
    public void Leave(ReplicaPaths paths)
    {
        // From here on the copy is gone. If it were opened again, it would replace the plain folder and what was written there.
        if (Directory.Exists(paths.Folder))
            Directory.Move(paths.Folder, paths.Leaving);
        Libc.Flush(_root);
        FinishLeaving(paths);
    }

    private List<string> Names() =>
        Directory.Exists(_root) ? [.. new DirectoryInfo(_root).GetDirectories().Select(it => it.Name)] : [];

    private void FinishLeaving(ReplicaPaths paths)
    {
        var export = Path.Combine(paths.Leaving, Exported);
        var plain = volumes.FolderOf(paths.Owner);
        if (Directory.Exists(export))
        {
            Libc.RemoveDirectory(plain);
            if (Directory.Exists(plain))
                retired.Add(plain, paths.Owner);
            Directory.Move(export, plain);
            Libc.Flush(Path.GetDirectoryName(plain)!);
            volumes.Refresh();
        }
        retired.Add(paths.Leaving, paths.Owner);
    }
}
