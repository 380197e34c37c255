using System.Runtime.InteropServices;
using Crux.Launcher.Launching;
using Crux.Linux;

namespace Crux.Launcher.Replicas;

/// <summary>The ext4 on a primary's device, and the mount of its content at the owner's usual folder.</summary>
/// <remarks>Not thread-safe. Each call but the two that look for a mount may wait for as long as the device is frozen.</remarks>
internal sealed class ReplicaFileSystem(ReplicaPaths paths, VolumeStore volumes)
{
    private const nuint NoSetuid = 2,
        NoDevices = 4,
        NoAccessTimes = 0x400,
        Bind = 0x1000;
    private const int Lazily = 2,
        SuperblockAt = 1024,
        SuperblockBytes = 1024;

    public bool IsMounted => IsMountPoint(paths.Root);

    public bool IsShown => IsMountPoint(Place);

    public bool HasContent => IsMounted && Plumbing.DurableFile.IsThere(paths.Content);

    private string Place => volumes.FolderOf(paths.Owner);

    /// <summary>Mounts the file system. Returns false if the device is blank.</summary>
    public bool TryMount(string device)
    {
        if (IsMounted)
            return true;
        if (IsBlank(device))
            return false;
        Directory.CreateDirectory(paths.Root, Modes.Private);
        // The device began as zeros, so the tables of inodes need no pass that writes zeros to both nodes.
        const string Options = "noinit_itable,errors=remount-ro";
        Libc.Demand(
            Libc.Mount(device, paths.Root, "ext4", NoSetuid | NoDevices | NoAccessTimes, Options),
            $"mount the copy of {paths.Owner}"
        );
        return true;
    }

    /// <summary>Makes a file system if the device is blank, and mounts it.</summary>
    public void Create(string device)
    {
        if (TryMount(device))
            return;
        // The ratios are stated, or a small volume would keep those of a floppy disk when it grows.
        string[] layout = ["-b", "4096", "-i", "16384", "-I", "256", "-m", "0"];
        DiskTool.Run("mkfs.ext4", ["-q", .. layout, "-E", "nodiscard,lazy_itable_init=1,lazy_journal_init=1", device]);
        if (!TryMount(device))
            throw new IOException($"mkfs.ext4 has left {device} blank.");
    }

    /// <summary>Mounts the content at the owner's folder, where nothing may be but an earlier such mount.</summary>
    public void Show()
    {
        // A restore may have replaced the content.
        if (IsShown && Libc.InodeOf(Place) != Libc.InodeOf(paths.Content))
            Libc.Demand(Libc.Unmount(Place, Lazily), $"unmount {Place}");
        if (!IsShown)
        {
            volumes.Mounted.Reserve(paths.Owner);
            Directory.CreateDirectory(Place, Modes.Private);
            Libc.Demand(Libc.Mount(paths.Content, Place, null, Bind, null), $"mount {Place}");
        }
        volumes.Mounted.Add(paths.Owner, paths.Content, new Trash(paths.Trash));
        volumes.Refresh();
    }

    public void Unmount()
    {
        Remove(Place);
        volumes.Mounted.Remove(paths.Owner);
        volumes.Refresh();
        Remove(paths.Root);
    }

    private static bool IsMountPoint(string path) =>
        Libc.DeviceOf(path) is { } device && device != Libc.DeviceOf(Path.GetDirectoryName(path)!);

    // mkfs writes the superblock last. Anything but zeros there is data, and is never overwritten.
    private static bool IsBlank(string device)
    {
        using var file = Libc.Open(device, Libc.ReadOnly);
        var head = new byte[SuperblockAt + SuperblockBytes];
        if (Libc.Read(file, head, head.Length) != head.Length)
            throw new IOException($"Can't read {device}: {Marshal.GetLastPInvokeErrorMessage()}.");
        return !head.ContainsAnyExcept((byte)0);
    }

    // Each mount namespace that was made meanwhile has the mount too, and would keep the device busy.
    // The kernel drops it from all of them when the mount point is removed. A plain folder is not empty, and stays.
    private static void Remove(string point)
    {
        if (IsMountPoint(point))
            Libc.Demand(Libc.Unmount(point, Lazily), $"unmount {point}");
        Libc.RemoveDirectory(point);
    }
}
