using System.Text;
using Crux.Contracts;
using Crux.Contracts.Instances;
using Crux.Launcher.Containers;
using Crux.Launcher.Networks;
using Crux.Launcher.Protocol;
using Crux.Linux;
using Microsoft.Win32.SafeHandles;

namespace Crux.Launcher.Launching;

/// <summary>Starts the processes of one instance under its uid, in its cgroup and in its view of the file system.</summary>
/// <remarks>
/// .NET can't run code between fork and exec, so three small programs replace each other in one process:
/// <c>flock</c> waits until the launcher has placed and recorded the process, <c>setpriv</c> drops privileges, and the <see cref="EnvironmentStep"/> follows.
/// For a container, <c>nsenter</c> drops the privileges, and <c>crun</c> does the rest. An <see cref="ExitKeeper"/> may come first.
/// </remarks>
public sealed class Sandbox
{
    /// <summary>The name of the node's socket in the folder that the node shares with instances.</summary>
    public const string SocketName = "reeve.sock";

    private const string ShortSocketFolder = "/run/crux-node";
    private const int FirstUnprivilegedPort = 1024;

    // A main instance refreshes the names of its sidecars from its own thread.
    private readonly Lock _namesGate = new();
    private readonly LauncherSite _site;
    private readonly StoredSpec _stored;
    private readonly InstanceFolder _folder;
    private readonly string? _artifact;
    private readonly string _socketFolder;
    private readonly Container? _container;

    public Sandbox(LauncherSite site, StoredSpec stored, InstanceFolder folder)
    {
        (_site, _stored, _folder) = (site, stored, folder);
        _artifact = stored.Start.Spec.Image ? null : site.Artifacts.PathOf(stored.Start.Spec);
        _socketFolder = site.Isolation.Mounts ? Path.Combine(site.Folder, "node") : stored.Start.SocketFolder;
        if (
            site.Isolation.Mounts
            && Encoding.UTF8.GetByteCount(Path.Combine(_socketFolder, SocketName)) > NodeSockets.MaxPathBytes
        )
            _socketFolder = ShortSocketFolder;
        _container = stored.Start.Spec.Image ? new Container(site, stored, folder, _socketFolder) : null;
        var socket = site.Isolation.Users
            ? Path.Combine(_container is null ? _socketFolder : ContainerPaths.Node, SocketName)
            : stored.Start.Socket;
        Commands = new CommandLine(stored, folder, _artifact, socket, site.Runtime, PathOf);
    }

    public CommandLine Commands { get; }

    /// <summary>Whom its processes start as, in the machine's numbers.</summary>
    public (uint User, uint Group) Owner =>
        _container?.Load().User is { } inside
            ? (_stored.User + inside.User, _stored.User + inside.Group)
            : (_stored.User, _stored.User);

    /// <summary>Whom its processes start as, in the container's numbers; null unless it is a container.</summary>
    public ImageUser? ContainerUser => _container?.Load().User;

    /// <summary>What asks the main process to stop; 0 for SIGTERM.</summary>
    public int StopSignal =>
        _stored.Start.Spec.StopSignal is > 0 and var chosen ? chosen : _container?.Load().Config.StopSignal ?? 0;

    /// <summary>Before the main process starts: makes its private network, unless an earlier run has. Null on the machine's network.</summary>
    public NetworkState? PrepareNetwork()
    {
        if (!_stored.Start.Spec.PrivateNetwork)
            return null;
        var network = SidecarRules.SharesNetwork(_stored.Start.Spec)
            ? FindNetwork()
            : _site.Networks.Ensure(_stored, _site.Isolation.Group);
        // Such a container gets files of its own with each run.
        if (_stored.Start.Spec.Container is { LikeDocker: true })
            return network.State;
        lock (_namesGate)
            NameFiles.Write(_folder, _stored.Start.Spec, network);
        return network.State;
    }

    /// <summary>After the names of its private network have changed. Without a network yet, its next start writes them.</summary>
    public void RefreshNames()
    {
        if (_site.Networks.Find(SidecarRules.NetworkOf(_stored.Start.Spec)) is not { } network)
            return;
        lock (_namesGate)
            NameFiles.Refresh(_folder, _stored.Start.Spec, network);
    }

    /// <summary>Checks that the instance could run <paramref name="invocation"/>.</summary>
    /// <exception cref="InstanceRefusedException">It could not.</exception>
    public void Verify(Invocation invocation) => Inside(invocation, () => 0);

    /// <summary>Starts a process. It runs the program only after <paramref name="admit"/> has returned.</summary>
    /// <param name="role">A file name. At most one process with this role runs at a time.</param>
    /// <param name="beside">The instance's main process; null to start that.</param>
    /// <param name="admit">Gets the process, and its keeper if it is a main process whose exit code matters. The caller then owns both.</param>
    /// <exception cref="InstanceRefusedException">The program is missing or can't be run.</exception>
    /// <exception cref="IOException">The machine refuses.</exception>
    public ProcessHandle Start(
        string role,
        Invocation invocation,
        StandardStreams streams,
        ProcessHandle? beside,
        Action<ProcessHandle, ExitKeeper?> admit
    )
    {
        // If the launcher dies, its lock is released too. The link is then missing, so an unrecorded process exits instead of running the program.
        var (gatePath, link) = (
            Path.Combine(_folder.Root, $"{role}.gate"),
            Path.Combine(_folder.Root, $"{role}.setpriv")
        );
        File.Delete(link);
        File.Delete(gatePath);
        using var gate = Libc.Open(gatePath, Libc.ReadOnly | Libc.Create);
        Libc.Demand(Libc.Flock(gate, Libc.LockExclusive), $"lock {gatePath}");
        var isKept = beside is null && ExitSource.Matters(_stored.Start.Spec);
        string[] first =
        [
            .. isKept ? ExitKeeper.Command : [],
            Spawner.Tool("flock"),
            "--no-fork",
            "--shared",
            gatePath,
            link,
            "--no-new-privs",
        ];
        if (_container?.Load().MayGainRights is true)
            first = first[..^1];
        // Out here, because the instance's view hides the images and the trash.
        using var sources = beside is null ? _container?.Reset() : null;
        using var input = beside is null ? _container?.OpenInput() : null;
        var pid = Inside(invocation, () =>
        {
            var network = JoinNetwork();
            if (_container is null)
                return StartProgram(first, invocation, streams);
            var crun = beside is null
                ? _container.PrepareRun(sources!, invocation, streams, network)
                : _container.PrepareExec(beside, invocation, network);
            return Spawner.Start([.. first, "--", .. crun], [], streams with { Input = input ?? streams.Input });
        });
        ProcessHandle? process = null;
        ExitKeeper? keeper = null;
        try
        {
            keeper = isKept ? new(ProcessHandle.OfChild(pid)) : null;
            process = ProcessHandle.OfChild(keeper?.FindChild() ?? pid);
            ProcessLimits.Apply(process.Pid, _stored.Start.Spec.Ulimits, onlyRaise: _container is not null);
            admit(process, keeper);
            keeper?.Suspend();
            File.CreateSymbolicLink(link, Spawner.Tool("setpriv"));
            Libc.Flock(gate, Libc.Unlock);
            return process;
        }
        catch
        {
            process?.Signal(Libc.SigKill);
            keeper?.Dispose();
            if (keeper is null)
            {
                Libc.Kill(pid, Libc.SigKill);
                Libc.WaitPid(pid, out _, 0);
            }
            process?.Dispose();
            throw;
        }
    }

    private static void DemandReadable(string path, bool isProgram)
    {
        const string Advice =
            "Install it on this machine where every user may run it, or publish it with 'crux publish'.";
        var head = new byte[4];
        try
        {
            using var file = Libc.Open(path, Libc.ReadOnly | Libc.NonBlocking);
            Libc.Demand((int)Libc.Read(file, head, head.Length), $"read {path}");
        }
        catch (IOException problem)
        {
            throw new InstanceRefusedException($"No such program: {problem.Message} {Advice}");
        }
        if (isProgram && (File.GetUnixFileMode(path) & (Modes.Runnable & ~Modes.Readable)) == 0)
            throw new InstanceRefusedException($"{path} is not executable. Run 'chmod +x' on it.");
        // The C library would pass any other file, and its arguments, to a shell.
        if (isProgram && head is not ([0x7F, (byte)'E', (byte)'L', (byte)'F'] or [(byte)'#', (byte)'!', ..]))
            throw new InstanceRefusedException(
                $"{path} is neither a Linux program nor a script that starts with '#!'. Name its interpreter in 'exec'."
            );
    }

    private string PathOf(VolumeSpec volume) => _site.Volumes.PathOf(_stored.Start.Spec.IdOf(volume));

    // Never fall back to the machine's network.
    private PrivateNetwork FindNetwork() =>
        _site.Networks.Find(SidecarRules.NetworkOf(_stored.Start.Spec))
        ?? throw new IOException("The instance's private network is gone.");

    // On the thread that starts the process. Null on the machine's network.
    private PrivateNetwork? JoinNetwork()
    {
        if (!_stored.Start.Spec.PrivateNetwork)
            return null;
        var network = FindNetwork();
        NetworkNamespace.Join(network.Handle);
        foreach (
            var (source, target) in NameFiles.Of(_folder).Where(file => _container is null && Path.Exists(file.Target))
        )
            MountView.Cover(source, target);
        return network;
    }

    private int StartProgram(string[] first, Invocation invocation, StandardStreams streams)
    {
        var step = new EnvironmentStep(invocation.Environment);
        return Spawner.Start(
            [.. first, .. Credentials(), "--", .. step.Command(_folder.Work, invocation.Arguments)],
            step.Renamed,
            streams
        );
    }

    private string[] Credentials()
    {
        if (!_site.Isolation.Users)
            return [];
        var hasLowPort =
            !_stored.Start.Spec.PrivateNetwork && _stored.Ports.Values.Any(port => port < FirstUnprivilegedPort);
        var capabilities = hasLowPort ? "-all,+net_bind_service" : "-all";
        return
        [
            $"--reuid={_stored.User}",
            $"--regid={_stored.User}",
            $"--groups={_site.Isolation.Group}",
            $"--inh-caps={capabilities}",
            $"--ambient-caps={capabilities}",
        ];
    }

    private int Inside(Invocation invocation, Func<int> work)
    {
        string[] needed =
        [
            .. new[]
            {
                _folder.Root,
                _artifact,
                _site.Runtime.Root,
                _stored.Start.Spec.Function.Length > 0 ? Path.GetDirectoryName(_site.Runtime.Fulcrum) : null,
            }.OfType<string>(),
        ];
        if (!_site.Isolation.Mounts)
        {
            if (_site.Isolation.Users && MountView.ClosedAncestor(_folder.Root) is { } closed)
                throw new InstanceRefusedException(
                    $"Instances can't reach their files, because the launcher may not create mount namespaces. Run 'chmod o+x {closed}', or give it CAP_SYS_ADMIN."
                );
            return Checked();
        }
        Directory.CreateDirectory(_socketFolder);
        _container?.Load();
        return MountView.Enter(() =>
        {
            using var socketFolder = OpenSocketFolder();
            MountView.Expose([.. needed, .. _stored.Start.Spec.AllVolumes.Select(PathOf), _socketFolder]);
            if (_site.Isolation.Users)
                SharedVolumes.Mount(_stored, Owner, PathOf);
            if (socketFolder is not null)
                MountView.Attach(socketFolder, _socketFolder);
            if (_container is null)
                AddUser();
            return _container is null ? Checked() : work();
        });

        int Checked()
        {
            using (_site.Isolation.Users ? new FileUser(_stored.User, _stored.User) : default(FileUser?))
            {
                DemandReadable(invocation.Arguments[0], isProgram: true);
                if (invocation.Assembly is not null)
                    DemandReadable(invocation.Assembly, isProgram: false);
            }
            return work();
        }
    }

    private void AddUser()
    {
        if (!UserFile.Write(_stored, _folder))
            return;
        using var copy = Libc.Open(UserFile.PathIn(_folder), Libc.PathOnly);
        MountView.Attach(copy, UserFile.Target);
    }

    // The node chooses this path. So it is opened with the node's rights, must be the node's own, and is mounted at a path that the launcher chooses.
    private SafeFileHandle? OpenSocketFolder()
    {
        SafeFileHandle folder;
        try
        {
            using (new FileUser(_site.NodeUser, _stored.User))
                folder = Libc.Open(_stored.Start.SocketFolder + "/.", Libc.PathOnly);
        }
        catch (IOException)
        {
            // An instance is restarted even while the node is gone.
            return null;
        }
        if (Libc.OwnerOf(folder.ProcPath()) == _site.NodeUser)
            return folder;
        folder.Dispose();
        throw new InstanceRefusedException(
            $"{_stored.Start.SocketFolder} does not belong to the user that runs fulcrum. Remove it, and restart fulcrum."
        );
    }
}
