using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Crux.Contracts.Instances;
using Crux.Launcher.Launching;
using Crux.Launcher.Networks;
using Crux.Launcher.Protocol;
using Crux.Linux;
using Microsoft.Win32.SafeHandles;

namespace Crux.Launcher.Containers;

/// <summary>Prepares the mounts and the command for the processes of one container.</summary>
/// <remarks>
/// crun itself runs in the container's user namespace, so nothing in an image or a spec is mounted or run with the machine's root rights.
/// The <c>Prepare</c> methods run inside <see cref="MountView.Enter"/>, and their mounts end with the process.
/// </remarks>
public sealed class Container(LauncherSite site, StoredSpec stored, InstanceFolder folder, string socketFolder)
{
    public const string Runtime = "crun";

    private const string Name = "instance",
        PortSetting = "net.ipv4.ip_unprivileged_port_start";
    private const nuint NoSetuidOrDevices = 2 | 4;
    private const int Lazily = 2;

    private readonly WritableLayer _layer = new(folder);
    private UnpackedImage? _image;

    private string Bundle => Path.Combine(folder.Scratch, "bundle");

    private ContainerSpec Settings => stored.Start.Spec.Container ?? new();

    private string State => folder.RuntimeState;

    /// <summary>Why this machine can't run the container; null if it can.</summary>
    public static string? FindObstacle(InstanceSpec spec, Isolation isolation)
    {
        if (Spawner.FindTool(Runtime) is null)
            return "This machine has no crun. Run 'apt-get install crun'.";
        if (!isolation.Mounts || !UserBlocks.AreAvailable)
            return "Containers need a launcher that runs as the machine's root. Run 'systemctl enable --now fulcrum-launcher'.";
        if (spec.Container is { Init: true } && ContainerInit.FindProgram() is null)
            return ContainerInit.Missing;
        var first = int.Parse(
            File.ReadAllText($"/proc/sys/{PortSetting.Replace('.', '/')}"),
            CultureInfo.InvariantCulture
        );
        return
            spec.Ports.FirstOrDefault(port => !spec.PrivateNetwork && port.Number > 0 && port.Number < first) is { } low
            ? $"A container can't listen on port {low.Number} here. Add 'network private', "
                + $"use a port from {first} up, or run 'sysctl {PortSetting}={low.Number}' on the node."
            : null;
    }

    /// <summary>Gives a spec its image's exposed ports, and its check if it asks for that. The image must be unpacked.</summary>
    /// <exception cref="InstanceRefusedException">The image or its check can't be used.</exception>
    public static void AddImageCheck(InstanceSpec spec, ArtifactStore artifacts)
    {
        spec.ExposedPorts.Clear();
        if (!spec.Image)
            return;
        var config = Refusing(() => ReadConfig(artifacts, spec));
        spec.ExposedPorts.AddRange(config.ExposedPorts);
        // A service that sleeps has a check of its port, for an image that has none.
        if (spec is { Container.ImageCheck: not ImageCheckUse.Never })
            spec.Check = ImageCheck.Read(Refusing(() => new UnpackedImage(artifacts, spec)).Config.Run, spec.Container)
                ?? spec.Check;
    }

    /// <summary>Reads the image once. The first call must be outside the instance's view.</summary>
    /// <exception cref="InstanceRefusedException">The image can't be used.</exception>
    public UnpackedImage Load() => _image ??= Refusing(() => new UnpackedImage(site.Artifacts, stored.Start.Spec));

    /// <summary>Discards what the runtime knew of the last run, and opens what <see cref="PrepareRun"/> mounts.</summary>
    /// <exception cref="InstanceRefusedException">The node does not consent to what the container asks for.</exception>
    public RunSources Reset()
    {
        if (!ReservedUsers.IsInBlock(stored.User) || !site.Isolation.Mounts || stored.User % UserBlocks.Size != 0)
            throw new InstanceRefusedException("The instance has no block of uids, which a container needs.");
        site.Trash.Add(State);
        Directory.CreateDirectory(Bundle);
        Directory.CreateDirectory(folder.Files);
        foreach (var path in stored.Start.Spec.Container?.FileFolders.AsEnumerable() ?? [])
            CreateFileFolder(folder.Files + path);
        _layer.Prepare(stored.User);
        Own(Directory.CreateDirectory(State, Modes.Private).FullName);
        var image = UserNamespace.Detach(Load().Source);
        var host = default(HostMounts);
        try
        {
            site.Mounts.Demand(Settings.Mounts);
            host = HostMounts.Open(Settings, site.Consent);
            return new(image, host, ArchiveMounts.Open(stored.Start.Spec, site.Artifacts));
        }
        catch
        {
            host?.Dispose();
            image.Dispose();
            throw;
        }
    }

    /// <summary>The standard input of the main process's runtime; null for none. It never ends, and nothing arrives.</summary>
    public SafeFileHandle? OpenInput()
    {
        // The runtime copies between its streams and the container's terminal, and demands a terminal as its input.
        if (Settings.Terminal)
            return PseudoTerminal.Create().Master;
        if (!Settings.OpenInput)
            return null;
        var ends = Libc.CreatePipe();
        using SafeFileHandle reader = ends.Reader,
            writer = ends.Writer;
        File.SetUnixFileMode(reader, Modes.Open);
        // The process holds both ends, so the pipe outlives the launcher.
        return Libc.Open(reader.ProcPath(), Libc.ReadWrite);
    }

    /// <summary>Returns the command that runs the container, passes signals on to it, and exits as it does.</summary>
    /// <param name="network">Its private network, which this thread has entered; null on the machine's.</param>
    public string[] PrepareRun(
        RunSources sources,
        Invocation invocation,
        StandardStreams streams,
        PrivateNetwork? network
    )
    {
        var spec = stored.Start.Spec;
        // A sidecar has its own uids, and so no rights over the network.
        using var users =
            network is null || SidecarRules.SharesNetwork(spec)
                ? UserNamespace.Create(stored.User, site.Isolation.Group)
                : NetworkNamespace.OwnerOf(network.Handle);
        var crun = Enter(users);
        var root = MountRoot(sources.Image, users);
        foreach (var path in FilePlaces.Linked(spec))
            Link(root, path);
        // Every user of the container may open /dev/stdout.
        File.SetUnixFileMode(streams.Output, Modes.Open);
        if (!spec.OneOff)
            ReportAltered(streams.Output);
        var container = WithTmpfsModes();
        var own = new ContainerMounts(stored, folder, Bundle, network);
        List<BindMount> binds =
        [
            .. own.List(site.Volumes, socketFolder),
            .. sources.Archives.Attach(Bundle, users),
            .. sources.Host.Attach(Bundle, users, stored.User),
        ];
        var process = ProcessOf(invocation, network, isMain: true);
        var terminal = invocation.Console?.AddTo(process) ?? [];
        var config = RuntimeConfig.Create(
            container,
            process,
            root.Root,
            RuntimeMounts.Create(container, own.MountSys(), binds),
            HostNameIn(network)
        );
        File.WriteAllText(Path.Combine(Bundle, "config.json"), config.ToJsonString());
        return [.. crun, "run", .. terminal, "--bundle", Bundle, Name];
    }

    /// <summary>Returns the command that runs a further process in the container of <paramref name="main"/>.</summary>
    public string[] PrepareExec(ProcessHandle main, Invocation invocation, PrivateNetwork? network)
    {
        using var users = UserNamespace.Of(main, stored.User)
            ?? throw new InstanceRefusedException("the container is not running yet");
        var (crun, process) = (Enter(users), Path.Combine(Bundle, "process.json"));
        var json = ProcessOf(invocation, network, isMain: false);
        string[] terminal = invocation.Console is { } console ? ["--tty", .. console.AddTo(json)] : [];
        File.WriteAllText(process, json.ToJsonString());
        return [.. crun, "exec", .. terminal, "--process", process, Name];
    }

    // Without the mounts that UnpackedImage needs to read the image's users.
    private static ImageConfig ReadConfig(ArtifactStore artifacts, InstanceSpec spec)
    {
        using var json = File.OpenRead(Path.Combine(artifacts.PathOf(spec)!, ImageFolder.ConfigName));
        return ImageConfig.Read(json);
    }

    private static T Refusing<T>(Func<T> read)
    {
        try
        {
            return read();
        }
        catch (InvalidDataException problem)
        {
            throw new InstanceRefusedException($"The image can't be run. {problem.Message}");
        }
    }

    // Unless its file is on a read-only mount, crun runs from a copy in memory, which is half of what a container costs.
    private static void ProtectRuntime()
    {
        var path = Spawner.Tool(Runtime);
        using var program = Libc.Open(path, Libc.PathOnly);
        using var mount = MountTree.Clone(program, isReadOnly: true);
        MountTree.Attach(mount, path);
    }

    private JsonObject ProcessOf(Invocation invocation, PrivateNetwork? network, bool isMain) =>
        RuntimeProcess.Create(stored.Start.Spec, Load(), invocation, HostNameIn(network) ?? "", isMain);

    // Null for the machine's.
    private string? HostNameIn(PrivateNetwork? network) =>
        Settings.LikeDocker ? new DockerNameFiles(stored.Start.Spec, network, System.Net.Dns.GetHostName()).HostName
        : network is null ? null
        : NetworkLayout.HostNameOf(stored.Start.Spec);

    private void ReportAltered(SafeFileHandle log)
    {
        if (Load().Altered == 0)
            return;
        var notice = Encoding.UTF8.GetBytes(
            $"crux: The image was changed in {Load().Altered} of its entries. Device files are left out, "
                + $"and what has an owner above {UserBlocks.Size - 1} belongs to nobody.\n"
        );
        Libc.Write(log, notice, notice.Length);
    }

    private ContainerSpec WithTmpfsModes()
    {
        var container = Settings.Clone();
        foreach (var tmpfs in container.Tmpfs)
        {
            if (Load().TmpfsModes.TryGetValue(tmpfs.Path, out var mode))
                tmpfs.Mode = (uint)mode;
        }
        return container;
    }

    private void CreateFileFolder(string path)
    {
        Directory.CreateDirectory(path);
        // The launcher writes there. With further capabilities, an owner might make the mount writable, and put a link in its way.
        if (Settings.Capabilities.Count > 0)
            return;
        var search = new EnumerationOptions
        {
            RecurseSubdirectories = true,
            AttributesToSkip = FileAttributes.ReparsePoint,
        };
        foreach (var directory in Directory.GetDirectories(path, "*", search).Append(path))
            Own(directory);
    }

    private void Own(string path) => Libc.GiveTo(path, stored.User, stored.User);

    // Returns the start of a command that runs crun as the container's root.
    private string[] Enter(SafeFileHandle users)
    {
        Libc.Demand(Libc.Mount("tmpfs", Bundle, "tmpfs", NoSetuidOrDevices, "mode=755,size=16m"), $"mount {Bundle}");
        var path = Path.Combine(Bundle, "users");
        File.WriteAllBytes(path, []);
        MountView.Attach(users, path);
        // crun refuses some machines that have both versions of cgroups, although the launcher manages them.
        _ = Libc.Unmount("/sys/fs/cgroup/unified", Lazily);
        ProtectRuntime();
        return
        [
            Spawner.Tool("nsenter"),
            $"--user={path}",
            "--setuid=0",
            "--setgid=0",
            "--",
            Spawner.Tool(Runtime),
            "--root",
            State,
            "--cgroup-manager=disabled",
        ];
    }

    private RootedTree MountRoot(SafeFileHandle image, SafeFileHandle users)
    {
        var bundle = new DirectoryInfo(Bundle);
        var (lower, root) = (bundle.CreateSubdirectory("image").FullName, bundle.CreateSubdirectory("rootfs").FullName);
        UserNamespace.AttachMapped(image, users, lower);
        OverlayMount.Mount(
            Load().Trees.Select(tree => Path.Join(lower, tree)),
            _layer.Root,
            root,
            obeysFiles: Load().MayGainRights || Settings.LikeDocker,
            // Such an image has only harmless ones, and a container can make no others.
            hasDevices: Settings.LikeDocker
        );
        // It shows the layers of all images, and the container's root could read them.
        OverlayMount.Unmount(lower);
        // Without room for its work directory, overlayfs mounts read-only and reports success.
        return Libc.IsReadOnly(root)
            ? throw new IOException($"Can't write to {_layer.Root}. Free some space on its disk: see 'crux node disk'.")
            : new RootedTree(root);
    }

    private void Link(RootedTree root, string path)
    {
        var place = Refusing(() => root.Resolve(path, followLast: false));
        // There is the link of an earlier run, or a file that the program has put in its place, which must last.
        if (_layer.HasChanged(place[root.Root.Length..]))
            return;
        RawFiles.CreateDirectory(Path.GetDirectoryName(place)!, created: Own);
        RootedTree.Remove(place);
        RawFiles.CreateLink(place, ContainerPaths.Files + path);
        Own(place);
    }
}
