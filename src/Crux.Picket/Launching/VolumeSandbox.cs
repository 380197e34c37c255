using Crux.Node.Systems;
using Crux.Picket.Linux;
using Microsoft.Win32.SafeHandles;

namespace Crux.Picket.Launching;

/// <summary>Starts a program of the machine on the volumes of one instance.</summary>
/// <remarks>
/// The instance controls that content, and may swap any folder for a link while the program runs. So the program gets a root
/// directory without the machine's data, and no rights beyond the volumes' uids. Those appear as 0 to 65,535 on every node.
/// </remarks>
/// <param name="folder">It has the volumes, each under its name.</param>
/// <param name="user">The first of their uids.</param>
/// <param name="source">A second such folder, which the program may only read; null for none.</param>
internal sealed class VolumeSandbox(LauncherSite site, string folder, uint user, string? source)
{
    private const string Work = "/volumes", Source = "/source", Users = "/run/users", Lock = "/run/lock", Old = "/run/old";
    private const nuint NoSetuidOrDevices = 2 | 4, BindAll = 0x1000 | 0x4000;
    private const int Lazily = 2;

    private static readonly string[] Programs = ["/usr", "/bin", "/sbin", "/lib", "/lib64", "/etc/ld.so.cache"];
    private static readonly string[] Devices = ["/dev/null", "/dev/urandom"];

    /// <summary>Returns the pid. The caller must reap it.</summary>
    /// <param name="lockPath">For a program that may write: a file that stays locked until its last process has exited.</param>
    /// <exception cref="InstanceRefusedException">The launcher can't confine it.</exception>
    public int Start(VolumeRun run, string? lockPath, StandardStreams streams)
    {
        var given = source is null ? run.Environment : run.Environment.Append(new("SOURCE", site.Isolation.Users ? Source : source));
        var step = new EnvironmentStep(given.Prepend(new("PATH", "/usr/local/bin:/usr/bin:/bin")));
        // Such a launcher's instances have its own rights, so there is nothing to keep from them.
        if (!site.Isolation.Users)
            return Spawner.Start([.. Locked(lockPath), .. step.Command(folder, run.Command)], step.Renamed, streams);
        if (!site.Isolation.Mounts)
            throw new InstanceRefusedException("The launcher may not create mount namespaces. Give it CAP_SYS_ADMIN.");

        string[] command =
        [
            .. Locked(lockPath is null ? null : Lock),
            Spawner.Tool("unshare"), "--pid", "--fork", "--mount-proc", "--ipc", .. run.Network ? Array.Empty<string>() : ["--net"], "--",
            Spawner.Tool("setpriv"), "--no-new-privs", "--",
            Spawner.Tool("nsenter"), $"--user={Users}", "--setuid=0", "--setgid=0", "--",
            .. step.Command(Work, run.Command),
        ];
        using var users = InstanceUsers.IsInBlock(user)
            ? UserNamespace.Create(user, site.Isolation.Group)
            : UserNamespace.CreateForMount(0, user, 0, user, count: 1);
        return MountView.Enter(() =>
        {
            EnterRoot(run, lockPath, users);
            return Spawner.Start(command, step.Renamed, streams);
        });
    }

    private static string[] Locked(string? path) => path is null ? [] : [Spawner.Tool("flock"), "--no-fork", "--timeout", "30", path];

    private static void Mount(string source, string target, bool isReadOnly)
    {
        using var opened = Libc.Open(source, Libc.PathOnly);
        using var tree = MountTree.Clone(opened, isReadOnly);
        MountTree.Attach(tree, Place(target, Directory.Exists(source)));
    }

    private static string Place(string path, bool isDirectory)
    {
        Directory.CreateDirectory(isDirectory ? path : Path.GetDirectoryName(path)!);
        if (!isDirectory)
            File.WriteAllBytes(path, []);
        return path;
    }

    // Inside a new mount namespace. Any folder outside the volumes will do as the place of the new root.
    private void EnterRoot(VolumeRun run, string? lockPath, SafeFileHandle users)
    {
        var root = site.Instances;
        Libc.Demand(Libc.Mount("tmpfs", root, "tmpfs", NoSetuidOrDevices, "mode=755,size=512m"), "mount a root directory");
        foreach (var path in Programs.Where(path => Libc.RealPath(path) is not null))
            Mount(path, root + path, isReadOnly: true);
        foreach (var name in run.Names)
        {
            Mount(Path.Combine(folder, name), $"{root}{Work}/{name}", isReadOnly: lockPath is null && !run.Writes);
            if (source is not null)
                Mount(Path.Combine(source, name), $"{root}{Source}/{name}", isReadOnly: true);
        }
        if (lockPath is not null)
            Mount(lockPath, root + Lock, isReadOnly: false);
        foreach (var device in Devices)
            Libc.Demand(Libc.Mount(device, Place(root + device, isDirectory: false), null, BindAll, null), $"mount {device}");
        // unshare covers it with that of the new pid namespace. Inside a container, the kernel allows this only if one is mounted.
        Libc.Demand(Libc.Mount("/proc", Place($"{root}/proc", isDirectory: true), null, BindAll, null), "mount /proc");
        MountView.Attach(users, Place(root + Users, isDirectory: false));
        File.SetUnixFileMode(Place($"{root}/tmp", isDirectory: true), Modes.Open | UnixFileMode.StickyBit);
        Libc.Demand(Libc.PivotRoot(root, Place(root + Old, isDirectory: true)), "change the root directory");
        Libc.Demand(Libc.ChangeDirectory("/"), "enter the root directory");
        Libc.Demand(Libc.Unmount(Old, Lazily), "unmount the machine's root directory");
    }
}
