using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using Crux.Contracts.Instances;
using Crux.Launcher.Launching;
using Crux.Linux;
using Crux.Plumbing;

namespace Crux.Launcher.Containers;

/// <summary>
/// Remembers which directory each mounted path was. When a disk is not mounted, its path is still there, as another and empty directory.
/// A database would start afresh on that, and a snapshot of it would push out a good one.
/// </summary>
/// <remarks>Thread-safe. Each path has a file in <paramref name="folder"/>, with the directory's inode and time of birth.</remarks>
internal sealed class MountLedger(string folder, ConsentFile consent, TimeSpan limit)
{
    /// <summary>A path on a file server that hangs must not hold up the launcher's other instances for longer.</summary>
    public static readonly TimeSpan DefaultLimit = TimeSpan.FromSeconds(10);

    // A look that hangs keeps its thread, so each path gets only one.
    private readonly ConcurrentDictionary<string, Task> _hanging = [];

    /// <summary>Takes whatever is at these paths now as their content.</summary>
    public void Forget(IEnumerable<string> paths)
    {
        foreach (var file in paths.Select(FileOf).Where(File.Exists))
            File.Delete(file);
    }

    /// <summary>Call it before anything else touches the paths.</summary>
    /// <exception cref="InstanceRefusedException">One is missing, does not answer, or has lost its content.</exception>
    public void Demand(IEnumerable<MountSpec> mounts)
    {
        foreach (var mount in mounts)
        {
            if (_hanging.GetValueOrDefault(mount.Source) is { IsCompleted: false })
                throw Silent(mount);
            _hanging.TryRemove(mount.Source, out _);
            var looking = Task.Factory.StartNew(() => Look(mount), TaskCreationOptions.LongRunning);
            if (Task.WaitAny([looking], limit) < 0)
            {
                _hanging[mount.Source] = looking;
                throw Silent(mount);
            }
            looking.GetAwaiter().GetResult();
        }
    }

    /// <summary>Records the paths of instances that this launcher has not started, so that their next start is guarded too.</summary>
    public void Adopt(IEnumerable<InstanceSpec> running)
    {
        foreach (var mount in running.SelectMany(spec => spec.Container?.Mounts ?? []))
        {
            try
            {
                Demand([mount]);
            }
            catch (Exception problem)
                when (problem is InstanceRefusedException or IOException or UnauthorizedAccessException)
            {
                // What runs keeps running. Its next start says what is wrong.
            }
        }
    }

    private static InstanceRefusedException Silent(MountSpec mount) =>
        new($"{mount.Source} does not answer on this node. Check its disk or its file server.");

    private void Look(MountSpec mount)
    {
        using var source = HostMounts.OpenSource(mount, consent);
        var path = source.ProcPath();
        if (RawFiles.Inspect(path, followLast: true) is not { IsDirectory: true } directory)
            return;
        var file = FileOf(mount.Source);
        // Without the device, whose number may change at a boot.
        var present = $"{directory.Identity.Inode} {directory.Born}";
        var known = File.Exists(file) ? File.ReadAllText(file) : null;
        if (known == present)
            return;
        var hasFiles = MountSources.HasFiles(path);
        if (known is not null && !hasFiles)
            throw new InstanceRefusedException(
                $"{mount.Source} is empty, and is not the directory that it was. Mount its disk, or restore it. "
                    + $"To start with the empty one, delete {file} on that node."
            );
        // A tmpfs starts empty at each boot.
        if ((hasFiles || !mount.ReadOnly) && new DriveInfo(path).DriveFormat is not ("tmpfs" or "udev"))
            TryRecord(file, present);
    }

    private void TryRecord(string file, string identity)
    {
        try
        {
            Directory.CreateDirectory(folder, Modes.Private);
            DurableFile.Replace(file, Encoding.ASCII.GetBytes(identity));
        }
        catch (IOException)
        {
            // A full disk must not keep an instance from starting. Its next start records the path.
        }
    }

    private string FileOf(string path) =>
        Path.Combine(folder, Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(path))));
}
