using Crux.Contracts.Instances;
using Crux.Launcher.Disks;
using Crux.Launcher.Networks;
using Crux.Launcher.Protocol;
using Crux.Launcher.Routing;
using Crux.Linux;

namespace Crux.Launcher.Launching;

/// <summary>The process that starts and supervises a node's instances: <c>fulcrum launcher</c>. Instances outlive it.</summary>
public static class LauncherHost
{
    private const uint FileMask = 0x12;

    private static readonly TimeSpan ChorePeriod = TimeSpan.FromSeconds(1),
        SweepPeriod = TimeSpan.FromHours(1);
    private static readonly TimeSpan FirstClientLimit = TimeSpan.FromSeconds(10),
        IdleLimit = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan KillLimit = TimeSpan.FromSeconds(30),
        KillPause = TimeSpan.FromMilliseconds(10);

    /// <summary>The folder of the launcher that a node with this state directory starts for itself.</summary>
    public static string FolderOf(string stateDirectory) => Path.Combine(Path.GetFullPath(stateDirectory), "launcher");

    /// <summary>Runs the launcher. It changes the umask and the groups of the process, which must exit when this returns.</summary>
    /// <param name="nodeUser">The uid that may connect besides root; null for this process's own.</param>
    /// <param name="transient">Whether to return when there is no running instance, no ingress and no node.</param>
    /// <param name="consent">The file that allows mounts, devices and capabilities; null for the default.</param>
    /// <exception cref="IOException">The folder can't be used, or another launcher uses it.</exception>
    public static void Run(
        string folder,
        uint? nodeUser,
        bool transient,
        string? consent,
        Action<string> log,
        CancellationToken stopping
    )
    {
        _ = Libc.Umask(FileMask);
        log = NeverFailing(log);
        folder = Libc.RealPath(Directory.CreateDirectory(folder, Modes.Searchable).FullName) ?? folder;
        if (
            Libc.OwnerOf(folder) != Libc.EffectiveUser()
            || (File.GetUnixFileMode(folder) & (UnixFileMode.GroupWrite | UnixFileMode.OtherWrite)) != 0
        )
            throw new IOException(
                $"Another user can change {folder}. Remove it, or give the launcher a folder of its own."
            );
        using var held = LauncherLock.TryTake(folder)
            ?? throw new IOException($"Another launcher uses {folder}. Stop it, or name another folder.");
        LauncherLock.Sign(held);
        var isolation = Isolation.Find();
        var artifacts = Path.Combine(folder, "artifacts");
        var site = new LauncherSite(
            folder,
            nodeUser ?? Libc.EffectiveUser(),
            isolation,
            DotnetRuntime.Find(),
            new ArtifactStore(artifacts),
            log
        )
        {
            Consent = new(consent),
        };
        site.Networks.Consent = site.Consent;
        foreach (var parent in new[] { artifacts, site.Instances, LauncherSite.VolumesIn(folder) })
            Directory.CreateDirectory(parent).UnixFileMode = isolation.ParentMode;
        site.Trash.Prepare();
        // Not disposed: threads that serve calls use it until the process exits.
        var supervisor = new Supervisor(site);
        site.Gateways.Load();
        supervisor.Replicas.Load();
        supervisor.Table.Load();
        supervisor.Replicas.Start();
        site.Networks.RemoveOrphans();
        Commands.OneOffCommand.StopAll(supervisor.Table);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        Thread[] loops =
        [
            Background(() => supervisor.Leases.Run(ending.Token)),
            Background(() => supervisor.Run(ending.Token)),
            Background(() => site.Networks.Run(supervisor.Changed, ending.Token)),
            Background(() => site.Gateways.Run(supervisor.Changed, ending.Token)),
        ];
        // Not waited for, because a count can take minutes, and DRBD seconds.
        Background(() => supervisor.ReplicaWatch.Observe(supervisor.Replicas, stopping));
        Background(() => supervisor.ReplicaWatch.Tend(supervisor.Replicas, stopping));
        Background(() => new VolumeMeter(site, supervisor.Changed).Run(stopping));
        Background(() => supervisor.Storage.Run(stopping));
        Background(() => site.Mounts.Adopt(supervisor.Table.LiveSpecs));
        Background(() => new EtcMountDriver(site, supervisor.Table).Run(stopping));
        var server = new LauncherServer(site, supervisor);
        Background(() => new RouterDrain(site.Networks, supervisor, () => server.HasClients, log).Run(ending.Token));
        server.Start();
        log(
            $"The launcher serves {folder} and has adopted {supervisor.Table.All.Count(instance => instance.Tree is not null)} running instances."
        );
        DoChores(site, supervisor, server, transient, stopping);
        ending.Cancel();
        Array.ForEach(loops, loop => loop.Join());
        // Without the folder, no later launcher could find these processes.
        var isOrphaned = !Directory.Exists(site.Instances);
        if (isOrphaned)
        {
            KillAll([.. supervisor.Table.All.Select(instance => instance.Tree).OfType<ProcessTree>()]);
            supervisor.Table.All.ToList().ForEach(instance => site.Networks.Release(instance.Spec.Id));
        }
        if (isOrphaned || !(supervisor.IsBusy || site.Gateways.IsIngress))
            site.Gateways.KillAll();
        site.Networks.Maintain(isFinal: true);
    }

    /// <summary>Stops all instances in the reverse order of their starts, with SIGTERM and then SIGKILL, and waits for them. The launcher then exits.</summary>
    /// <exception cref="InstanceRefusedException">No launcher answers.</exception>
    public static async Task ShutDownAsync(string folder, CancellationToken cancellationToken)
    {
        await using var call = await LauncherCall.OpenAsync(folder, new Request { Shutdown = true }, cancellationToken);
        await call.ReceiveAsync(cancellationToken);
    }

    /// <summary>
    /// Kills the launcher, its gateway and all its instances, and removes their cgroups, links and rules, as a power loss would.
    /// Logs and artifacts stay. Stop the node first, or it starts them again. It does nothing if the folder does not exist.
    /// </summary>
    /// <exception cref="IOException">A process did not exit.</exception>
    public static void KillAll(string folder)
    {
        if (!Directory.Exists(folder))
            return;
        using var held = Retry(() =>
        {
            using var launcher = LauncherLock.FindHolder(folder);
            launcher?.Signal(Libc.SigKill);
            return LauncherLog.IsInUse(folder) ? null : LauncherLock.TryTake(folder);
        });
        var parent = LauncherSite.InstancesIn(folder);
        var instances = (Directory.Exists(parent) ? Directory.GetDirectories(parent) : [])
            .Select(path => new InstanceFolder(path))
            .Select(it => (Folder: it, State: it.ReadState()))
            .ToList();
        KillAll([.. instances.Select(it => ProcessTree.Adopt(it.State)).OfType<ProcessTree>()]);
        foreach (var (instance, state) in instances)
        {
            state.BootId = "";
            instance.WriteState(state);
        }
        using var gateways = new GatewayKeeper(folder, 0, DotnetRuntime.Find(), _ => { });
        gateways.Load();
        gateways.KillAll();
        var networks = new NetworkTable(Libc.RealPath(folder) ?? folder, _ => { });
        networks.RemoveOrphans();
        networks.Maintain(isFinal: true);
    }

    /// <summary>The pid of the launcher that uses <paramref name="folder"/>; null if none runs.</summary>
    public static int? FindPid(string folder)
    {
        using var launcher = LauncherLock.FindHolder(folder);
        return launcher is null || launcher.WaitForExit(TimeSpan.Zero) ? null : launcher.Pid;
    }

    internal static Thread Background(Action work)
    {
        var thread = new Thread(() => work()) { IsBackground = true };
        thread.Start();
        return thread;
    }

    // The log may be a file on a full disk.
    private static Action<string> NeverFailing(Action<string> log) =>
        line =>
        {
            try
            {
                log(line);
            }
            catch (IOException)
            {
                // There is no other place for the line.
            }
        };

    private static void DoChores(
        LauncherSite site,
        Supervisor supervisor,
        LauncherServer server,
        bool transient,
        CancellationToken stopping
    )
    {
        var (idleAt, sweepAt) = (After(FirstClientLimit), 0L);
        while (!stopping.WaitHandle.WaitOne(ChorePeriod) && !server.IsShutDown && Directory.Exists(site.Instances))
        {
            if (
                server.HasClients
                || supervisor.IsBusy
                || site.Gateways.IsIngress
                || supervisor.Replicas.Views.Count > 0
            )
                idleAt = After(IdleLimit);
            else if (transient && Libc.BootMs >= idleAt)
                return;
            if (site.Consent.Refresh())
                supervisor.Changed();
            try
            {
                supervisor.Trim();
                supervisor.Leftovers.Trim();
                site.Volumes.Trash.Empty();
                if (Libc.BootMs >= sweepAt)
                {
                    sweepAt = After(SweepPeriod);
                    site.Trash.Retry();
                    site.Volumes.Trash.Retry();
                    supervisor.Table.SweepArtifacts();
                    supervisor.Replicas.Retired.Expire();
                }
            }
            catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
            {
                site.Log($"Can't remove unused files: {problem.Message}");
            }
        }
    }

    private static void KillAll(List<ProcessTree> trees)
    {
        Retry(() => trees.FindAll(tree => tree.Kill() || !tree.Cgroup.TryRemove()).Count == 0 ? trees : null);
        trees.ForEach(tree => tree.Close());
    }

    private static T Retry<T>(Func<T?> attempt)
        where T : class
    {
        for (var deadline = After(KillLimit); Libc.BootMs < deadline; Poller.Wait([], KillPause))
        {
            if (attempt() is { } result)
                return result;
        }
        throw new IOException(
            $"A process has not exited {KillLimit.TotalSeconds} s after SIGKILL. Run this as the user that runs the launcher."
        );
    }

    private static long After(TimeSpan span) => Libc.BootMs + (long)span.TotalMilliseconds;
}
