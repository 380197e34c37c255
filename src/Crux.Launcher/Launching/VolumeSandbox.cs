using Crux.Contracts.Instances;
using Crux.Launcher.Containers;
using Crux.Linux;
using Microsoft.Win32.SafeHandles;

namespace Crux.Launcher.Launching;

/// <summary>Starts a program of the machine on the volumes of one instance.</summary>
/// <remarks>
/// The instance controls that content, and may swap any folder for a link while the program runs. So the program gets a root
/// directory without the machine's data, and no rights beyond the volumes' uids. Those appear as 0 to 65,535 on every node.
/// </remarks>
/// <param name="user">The first of their uids.</param>
internal sealed class VolumeSandbox(LauncherSite site, VolumeRun run, VolumePlaces places, uint user)
{
    private const string Work = "/volumes",
        Source = "/source",
        Users = "/run/users",
        Lock = "/run/lock",
        Old = "/run/old";

    /// <summary>Where the node's paths are before they get their names.</summary>
    private const string Mounts = "/run/mounts";

    private const nuint NoSetuidOrDevices = 2 | 4,
        BindAll = 0x1000 | 0x4000;
    private const int Lazily = 2;

    private static readonly string[] Programs = ["/usr", "/bin", "/sbin", "/lib", "/lib64", "/etc/ld.so.cache"];
    private static readonly string[] Devices = ["/dev/null", "/dev/urandom"];

    private bool WritesMounts => run.SourceCopy != 0 || (run.Writes && run.Incoming == 0);

    /// <summary>Returns the pid. The caller must reap it.</summary>
    /// <exception cref="InstanceRefusedException">The launcher can't confine it.</exception>
    public int Start(StandardStreams streams)
    {
        var (folder, source, lockPath, _) = places;
        if (run.Mounts.Count > 0 && !(site.Isolation.Users && ReservedUsers.IsInBlock(user)))
            throw new InstanceRefusedException("A snapshot of a mount needs a launcher that can run containers.");
        var given = source is null
            ? run.Environment
            : run.Environment.Append(new("SOURCE", site.Isolation.Users ? Source : source));
        var step = new EnvironmentStep(given.Prepend(new("PATH", "/usr/local/bin:/usr/bin:/bin")));
        // Such a launcher's instances have its own rights, so there is nothing to keep from them.
        if (!site.Isolation.Users)
            return Spawner.Start([.. Locked(lockPath), .. step.Command(folder, run.Command)], step.Renamed, streams);
        if (!site.Isolation.Mounts)
            throw new InstanceRefusedException("The launcher may not create mount namespaces. Give it CAP_SYS_ADMIN.");

        string[] command =
        [
            .. Locked(lockPath is null ? null : Lock),
            Spawner.Tool("unshare"),
            "--pid",
            "--fork",
            "--mount-proc",
            "--ipc",
            .. run.Network ? Array.Empty<string>() : ["--net"],
            "--",
            Spawner.Tool("setpriv"),
            "--no-new-privs",
            "--",
            Spawner.Tool("nsenter"),
            $"--user={Users}",
            "--setuid=0",
            "--setgid=0",
            "--",
            .. step.Command(Work, run.Command),
        ];
        using var users = ReservedUsers.IsInBlock(user)
            ? UserNamespace.Create(user, site.Isolation.Group)
            : UserNamespace.CreateForMount(0, user, 0, user, count: 1);
        var needed = NeededMounts();
        // Only a restore may have a path whose content has gone.
        site.Mounts.Demand(needed.Mounts.Where(mount => mount.ReadOnly));
        using var mounts = HostMounts.Open(needed, site.Consent);
        return MountView.Enter(() =>
        {
            EnterRoot(users, mounts);
            return Spawner.Start(command, step.Renamed, streams);
        });
    }

    private static string[] Locked(string? path) =>
        path is null ? [] : [Spawner.Tool("flock"), "--no-fork", "--timeout", "30", path];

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

    // With the same checks as for a container. Each has its name as its target.
    private ContainerSpec NeededMounts()
    {
        var needed = run.Mounts.Where(_ => run.Incoming == 0 || run.WithSource);
        return new()
        {
            Mounts =
            {
                needed.Select(it => new MountSpec
                {
                    Source = it.Value,
                    Target = it.Key,
                    ReadOnly = !WritesMounts,
                }),
            },
        };
    }

    private void MountData(string root, SafeFileHandle users, HostMounts mounts)
    {
        var binds = mounts
            .Attach(Place(root + Mounts, isDirectory: true), users, user)
            .ToDictionary(it => it.Target, it => it.Source);
        foreach (var name in run.Names)
        {
            var work = $"{root}{Work}/{name}";
            var source = $"{root}{Source}/{name}";
            // The mounts stand beside the volumes themselves, and never in a copy.
            if (run.Incoming == 0 && binds.TryGetValue(name, out var bind))
                MountAsFolder(bind, work, isReadOnly: !WritesMounts);
            else
                Mount(Path.Combine(places.Folder, name), work, isReadOnly: run.Incoming == 0 && !run.Writes);

            if (run.WithSource && binds.TryGetValue(name, out bind))
                MountAsFolder(bind, source, isReadOnly: true);
            else if (places.Source is not null)
                Mount(Path.Combine(places.Source, name), source, isReadOnly: true);
        }

        static void MountAsFolder(string bind, string target, bool isReadOnly) =>
            Mount(bind, Directory.Exists(bind) ? target : $"{target}/file", isReadOnly);
    }

    // Inside a new mount namespace. Any folder outside the volumes will do as the place of the new root.
    private void EnterRoot(SafeFileHandle users, HostMounts mounts)
    {
        var root = site.Instances;
        Libc.Demand(
            Libc.Mount("tmpfs", root, "tmpfs", NoSetuidOrDevices, "mode=755,size=512m"),
            "mount a root directory"
        );
        foreach (var path in Programs.Where(path => Libc.RealPath(path) is not null))
            Mount(path, root + path, isReadOnly: true);
        MountData(root, users, mounts);
        if (places.LockPath is { } lockPath)
            Mount(lockPath, root + Lock, isReadOnly: false);
        foreach (var device in Devices)
            Libc.Demand(
                Libc.Mount(device, Place(root + device, isDirectory: false), null, BindAll, null),
                $"mount {device}"
            );
        // unshare covers it with that of the new pid namespace. Inside a container, the kernel allows this only if one is mounted.
        Libc.Demand(Libc.Mount("/proc", Place($"{root}/proc", isDirectory: true), null, BindAll, null), "mount /proc");
        MountView.Attach(users, Place(root + Users, isDirectory: false));
        File.SetUnixFileMode(Place($"{root}/tmp", isDirectory: true), Modes.Open | UnixFileMode.StickyBit);
        Libc.Demand(Libc.PivotRoot(root, Place(root + Old, isDirectory: true)), "change the root directory");
        Libc.Demand(Libc.ChangeDirectory("/"), "enter the root directory");
        Libc.Demand(Libc.Unmount(Old, Lazily), "unmount the machine's root directory");
    }
}
