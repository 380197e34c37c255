using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Crux.Contracts.Instances;
using Crux.Launcher.Containers;
using Crux.Launcher.Networks;
using Crux.Launcher.Protocol;
using Crux.Linux;

namespace Crux.Launcher.Launching;

/// <summary>The launcher's instances, with the uid, ports, artifact and folder of each.</summary>
/// <remarks>Thread-safe.</remarks>
/// <param name="changed">Called after each change.</param>
public sealed class InstanceTable(LauncherSite site, Action changed)
{
    /// <summary>With so many instances that are not stopped, a start is refused.</summary>
    public const int MaxInstances = 1_000;

    /// <summary>So many stopped instances are remembered; the oldest are removed with their logs and folders, once those logs are archived.</summary>
    public const int MaxStopped = 64;

    private const int MaxUserDraws = 10_000;

    /// <summary>How long the node has to start an instance again that a shutdown or a reboot has stopped.</summary>
    private const int ReturnMs = 15 * 60_000;

    /// <summary>So much longer if it is a container with files of its own. Its start may wait for secrets, and so for other nodes.</summary>
    private const int FilesReturnMs = 24 * 3_600_000;

    private static readonly TimeSpan ReleasePatience = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<string, Instance> _instances = new();
    private readonly HashSet<uint> _users = [];
    private readonly KeyedLock _ids = new(),
        _volumeOwners = new();
    private readonly PortPool _ports = site.Ports;
    private readonly MountSources _mounts = new(site.Consent);

    // The spec of each start that is under way.
    private readonly ConcurrentDictionary<string, InstanceSpec> _starting = new();
    private long _returnByMs = long.MaxValue;

    public IEnumerable<Instance> All => _instances.Select(pair => pair.Value);

    /// <summary>Those of the instances that are starting or not stopped. They are read in that order, so that none is missed.</summary>
    public List<InstanceSpec> LiveSpecs => [.. _starting.Values, .. Running.Select(it => it.Spec)];

    public AwaitedImages Awaited { get; } = new(site);

    /// <summary>The paths of the artifacts that must stay.</summary>
    /// <remarks>They are read in the order in which an image passes through them, so that none is missed.</remarks>
    public HashSet<string> UsedArtifacts =>
        [
            .. Awaited.Specs.SelectMany(site.Artifacts.PlacesOf),
            .. _starting.Values.SelectMany(site.Artifacts.NeededBy),
            .. All.Where(it => !HasEnded(it)).SelectMany(it => site.Artifacts.NeededBy(it.Spec)),
        ];

    private IEnumerable<Instance> Running => All.Where(it => it.View.State.Phase != InstancePhase.Stopped);

    public Instance? Find(string id) => _instances.GetValueOrDefault(id);

    /// <summary>Whether it will not run again, so that its files may be removed.</summary>
    public bool HasEnded(Instance instance) =>
        instance.View.State switch
        {
            { KeepsFiles: true } => false,
            { Phase: InstancePhase.Stopped } state => !state.Interrupted
                || Libc.BootMs - (state.HasOwnFiles ? FilesReturnMs : 0) >= Volatile.Read(ref _returnByMs),
            var state => instance.Spec.Job && Lifecycle.IsFinished(instance.Spec, state),
        };

    /// <summary>Call it when a node connects. The time for starting interrupted instances again counts from the first call.</summary>
    public void NoteNode() => Interlocked.CompareExchange(ref _returnByMs, Libc.BootMs + ReturnMs, long.MaxValue);

    /// <summary>Reads the instances of an earlier launcher.</summary>
    public void Load()
    {
        _ports.Load(site.Log);
        foreach (var folder in Directory.GetDirectories(site.Instances).Select(path => new InstanceFolder(path)))
        {
            try
            {
                Load(folder);
            }
            catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
            {
                site.Log($"Skipped {folder.Root}: {problem.Message}");
            }
        }
        foreach (
            var sidecar in All.Where(it => it.Spec.Beside is not null && it.View.State.Phase != InstancePhase.Stopped)
        )
            AdoptSidecar(sidecar);
        try
        {
            _ports.Save();
        }
        catch (IOException problem)
        {
            site.Log($"Can't record the ports of the adopted instances: {problem.Message}");
        }
    }

    /// <summary>Starts an instance unless its id is known and not stopped.</summary>
    /// <param name="archive">Enumerated only if the artifact is not unpacked yet.</param>
    /// <param name="announce">Gets the uid before the first process starts.</param>
    /// <exception cref="InstanceRefusedException">The instance can't run here.</exception>
    public void Start(
        StartCall call,
        IEnumerable<ReadOnlyMemory<byte>> archive,
        Action<uint> announce,
        Func<int, IEnumerable<ReadOnlyMemory<byte>>>? fileAt = null
    )
    {
        var spec = call.Spec ??= new();
        if (SpecRules.FindProblem(spec) is { } problem)
            throw new InstanceRefusedException(problem);
        if (
            !IPAddress.TryParse(call.NodeAddress, out var address)
            || $"{call.NodeName}{call.Socket}{call.SocketFolder}".Contains('\0')
        )
            throw new InstanceRefusedException("The node's name, address or socket is not valid.");
        using var held = _ids.Enter(spec.Continues.Length > 0 ? [spec.Id, spec.Continues] : [spec.Id]);
        var previous = Find(spec.Id);
        if (previous is { View.State.Phase: not InstancePhase.Stopped })
            return;
        if (All.Count(instance => instance.View.State.Phase != InstancePhase.Stopped) >= MaxInstances)
            throw new InstanceRefusedException(
                $"This node has {MaxInstances} instances, which is the limit. Add nodes."
            );
        if (spec.Beside is not null)
            SidecarRules.Inherit(call, DemandMain(spec));
        if (spec.Image && Container.FindObstacle(spec, site.Isolation) is { } obstacle)
            throw new InstanceRefusedException(obstacle);
        if (spec.PrivateNetwork && !site.HasPrivateNetworks)
            throw new InstanceRefusedException(
                "'network private' needs the program nft, and a launcher that runs as root. See docs/reference/networks.md."
            );
        if (
            spec.PrivateNetwork
            && address.AddressFamily != AddressFamily.InterNetwork
            && PortMap.OnNode(spec).Count > 0
        )
            throw new InstanceRefusedException(
                "Ports are published on IPv4 only, and this node's address is IPv6. Use the machine's network."
            );
        // Before the lock of the volumes too, which a start that waits for a frozen disk may have.
        site.Replicas.Demand(spec);
        _starting[spec.Id] = spec;
        Awaited.Release(spec);
        try
        {
            // After it counts as starting: either this sees a restore's commit, or the commit sees this.
            if (StorageUse.OwnersOf(spec).ToList() is [_, ..] owners)
                site.Volumes.DemandSettled(owners, spec.WrittenPaths());
            // An instance that continues after a reboot has had its paths before.
            var newPaths = previous is null && !spec.OneOff ? spec.NewPaths : [];
            site.Mounts.Forget(newPaths);
            site.Mounts.Demand(spec.Container?.Mounts ?? []);
            // Of two starts at once, at least one sees the other.
            _mounts.DemandNoTwin(
                spec,
                LiveSpecs.Select(other => (other, (IDictionary<string, string>?)Find(other.Id)?.Stored.MountIds))
            );
            _mounts.DemandNoOutsideWriter(spec, newPaths);
            site.Artifacts.Ensure(spec, archive);
            site.Artifacts.EnsureFolders(spec, fileAt ?? (_ => []));
            Container.AddImageCheck(spec, site.Artifacts);
            Replace(previous, call, address, announce);
        }
        finally
        {
            _starting.TryRemove(spec.Id, out _);
        }
    }

    /// <summary>Waits for a start of the same id that is under way.</summary>
    public void Stop(string id)
    {
        using var held = _ids.Enter(id);
        Find(id)?.Stop();
    }

    /// <summary>Deletes the files that a stopped container keeps for a successor.</summary>
    public void DiscardFiles(string id)
    {
        using var held = _ids.Enter(id);
        if (Find(id) is not { View.State.KeepsFiles: true } instance)
            return;
        site.Trash.Add(instance.Folder.Scratch);
        instance.ReviewFiles();
    }

    /// <exception cref="InstanceRefusedException">An instance uses it.</exception>
    public void RemoveVolume(string text)
    {
        if (!VolumeId.TryParse(text, out var id))
            throw new InstanceRefusedException("That is not the name of a volume. See 'crux volume ls'.");
        using var held = _volumeOwners.Enter(id.Owner);
        if (Running.FirstOrDefault(it => it.Spec.AllVolumes.Select(it.Spec.IdOf).Contains(id)) is { } user)
            throw new InstanceRefusedException(
                $"{user.Spec.SlotName} uses the volume {id}. Stop it first, by changing or deleting its list."
            );
        if (site.Volumes.IsMounted(id.Owner))
            site.Replicas.Demand([id.Owner], replicated: []);
        site.Volumes.Remove(id);
        changed();
    }

    /// <summary>No instance with the volumes in these folders starts until the result is disposed.</summary>
    public IDisposable LockVolumes(params IEnumerable<string> owners) => _volumeOwners.Enter(owners);

    /// <summary>Draws free uids for data that has none yet. To keep them, <paramref name="store"/> must record them among the volumes.</summary>
    public void WithVolumeUser(Action<uint> store)
    {
        var user = DrawUser(new InstanceSpec { Volumes = { new VolumeSpec() } });
        try
        {
            store(user);
        }
        finally
        {
            lock (_users)
                _users.Remove(user);
        }
    }

    /// <summary>Releases the ports and the network of a stopped instance.</summary>
    public void Release(Instance instance)
    {
        using var held = _ids.TryEnter(instance.Spec.Id);
        if (held is not null && Find(instance.Spec.Id) == instance)
            Release(instance.Spec.Id);
    }

    /// <summary>Removes the stopped instances beyond <see cref="MaxStopped"/>.</summary>
    public void Trim()
    {
        var stopped = All.Where(it => it.View.State.Phase == InstancePhase.Stopped && HasEnded(it))
            .OrderByDescending(it => it.View.State.StoppedUnixMs)
            .ToList();
        // Each service's newest comes first, so that a frequent job does not push out the log of a nightly one.
        var ranked = stopped.DistinctBy(it => InstanceName.Parse(it.Spec.Instance).Api).Union(stopped);
        foreach (var (rank, old) in ranked.Index().Skip(MaxStopped))
        {
            // A daemon that archives nothing must not make the table grow without end.
            if (old.IsArchived || rank >= MaxStopped + MaxInstances)
                TryForget(old);
        }
    }

    /// <summary>Removes a stopped instance with its folder, unless it is being started again.</summary>
    public bool TryForget(Instance instance) => TryChange(instance, () => Forget(instance));

    /// <summary>Removes what an ended instance wrote, unless it is being started again. Its log and its exit reason stay.</summary>
    public bool TryRemoveFiles(Instance instance) =>
        TryChange(instance, () => Array.ForEach(instance.Folder.Written, site.Trash.Add));

    public void SweepArtifacts() => site.Artifacts.Sweep(UsedArtifacts);

    // The folder under whose uids it runs; null if it has uids of its own.
    private static string? HolderOf(InstanceSpec spec) => spec.HasUserOfVolumes ? spec.SlotName : null;

    private Instance? FindMain(InstanceSpec sidecar) =>
        Find(sidecar.Beside.Id) is { View.State.Phase: not (InstancePhase.Stopping or InstancePhase.Stopped) } main
            ? main
            : null;

    private Instance DemandMain(InstanceSpec sidecar)
    {
        var main = FindMain(sidecar)
            ?? throw new InstanceRefusedException($"{sidecar.Beside.Service}.{sidecar.Index} is not running here.");
        var problem = SidecarRules.FindProblem(sidecar, main.Spec, site.Isolation is { Mounts: true, Users: true });
        return problem is null ? main : throw new InstanceRefusedException(problem);
    }

    private void AdoptSidecar(Instance sidecar)
    {
        site.Sidecars.Add(sidecar);
        // The main instance may be between two runs. Its next one must not get another network than its sidecar has.
        var main = SidecarRules.SharesNetwork(sidecar.Spec) ? Find(sidecar.Spec.Beside.Id) : null;
        if (
            main is { View.State.Phase: not InstancePhase.Stopped }
            && sidecar is { Tree.Main: { } process, View.State.Network: { } network }
        )
            site.Networks.Adopt(main.Stored, network, process);
    }

    private void Release(string id)
    {
        site.Networks.Release(id);
        _ports.Release(id);
    }

    // An instance is shown as stopped a moment before the supervisor releases its ports, and its replacement may come at once.
    private void AwaitStoppedHolders(InstanceSpec spec)
    {
        var numbers = PortMap.OnNode(spec).Select(port => port.Number).ToHashSet();
        SpinWait.SpinUntil(() => !numbers.Any(IsHeldByStopped), ReleasePatience);

        bool IsHeldByStopped(int port) =>
            _ports.HolderOf(port) is { } id && Find(id) is { View.State.Phase: InstancePhase.Stopped };
    }

    private bool TryChange(Instance instance, Action change)
    {
        using var held = _ids.TryEnter(instance.Spec.Id);
        if (held is null || Find(instance.Spec.Id) != instance)
            return false;
        change();
        return true;
    }

    private void Replace(Instance? previous, StartCall call, IPAddress address, Action<uint> announce)
    {
        var spec = call.Spec;
        using var volumes = _volumeOwners.Enter(spec.VolumeOwners);
        site.Replicas.Demand(spec);
        if (spec.HasUserOfVolumes && Running.FirstOrDefault(it => HolderOf(it.Spec) == spec.SlotName) is { } other)
            throw new InstanceRefusedException($"{other.Spec.Id} still uses the volumes of {spec.SlotName}.");
        // Its disk may not be mounted. Proctor starts a replacement as long as the volume is still listed.
        var expected = PathsOf(spec)
            .Intersect(site.Volumes.All.Select(volume => volume.Path))
            .Concat(previous is null ? [] : PathsOf(previous.Spec));
        if (expected.FirstOrDefault(path => !Directory.Exists(path)) is { } missing)
            throw new InstanceRefusedException(
                $"Its volume {missing} is missing. Mount or restore it, or see 'crux volume ls'."
            );
        if (previous is not null && !CanContinue(previous, spec))
        {
            Forget(previous);
            previous = null;
        }
        Release(spec.Id);
        Create(call, address, previous, announce);
        changed();
    }

    // Whether a stopped instance's folder and uid suit a new start of its id, or an instance that continues it.
    private bool CanContinue(Instance previous, InstanceSpec spec) =>
        (previous.Spec.Artifact, previous.Spec.Instance, previous.Spec.Image, HolderOf(previous.Spec))
            == (spec.Artifact, spec.Instance, spec.Image, HolderOf(spec))
        && (VolumeUserOf(spec) ?? previous.Stored.User) == previous.Stored.User;

    private IEnumerable<string> PathsOf(InstanceSpec spec) =>
        spec.Volumes.Concat(spec.NamedVolumes).Select(volume => site.Volumes.PathOf(spec.IdOf(volume)));

    // A replicated folder brings its uids from another node, and an instance here may have drawn the same. The volumes are then mapped.
    private uint? VolumeUserOf(InstanceSpec spec) =>
        HolderOf(spec) is { } owner
        && site.Volumes.UserOf(owner) is { } user
        && !All.Any(other => other.Stored.User == user && HolderOf(other.Spec) != owner)
            ? user
            : null;

    private void Load(InstanceFolder folder)
    {
        if (folder.ReadSpec() is not { } stored)
        {
            folder.Delete(site.Trash);
            return;
        }
        var instance = new Instance(site, stored, folder, folder.ReadState(), changed);
        instance.Adopt();
        _users.Add(stored.User);
        _instances[instance.Spec.Id] = instance;
        if (instance.View.State.Phase != InstancePhase.Stopped)
            _ports.Restore(instance.Spec, IPAddress.Parse(stored.Start.NodeAddress), stored.Ports);
        else
            _ports.Remember(instance.Spec, stored.Ports);
    }

    private void Create(StartCall call, IPAddress address, Instance? previous, Action<uint> announce)
    {
        var folder = new InstanceFolder(Path.Combine(site.Instances, call.Spec.Id));
        var handover =
            Find(call.Spec.Continues) is { View.State.KeepsFiles: true } last && CanContinue(last, call.Spec)
                ? new LayerHandover(last)
                : null;
        var stored = new StoredSpec
        {
            Version = Wire.Version,
            Start = call,
            User = previous?.Stored.User ?? handover?.User ?? VolumeUserOf(call.Spec) ?? DrawUser(call.Spec),
        };
        stored.MainBlock =
            call.Spec.Beside is { } beside && Find(beside.Id) is { Spec.Image: true } main
                ? main.Stored.VolumeUsers.GetValueOrDefault(main.Spec.SlotName, main.Stored.User)
                : 0;
        stored.MountIds.Add(_mounts.Identify(call.Spec));
        var volumes = new VolumeSetup(site, stored, WithVolumeUser);
        foreach (var (service, addresses) in previous?.Stored.Start.Addresses ?? [])
            call.Addresses.TryAdd(service, addresses);
        try
        {
            if (previous is null)
                folder.Delete(site.Trash);
            AwaitStoppedHolders(call.Spec);
            stored.Ports.Add(_ports.Assign(call.Spec, address, previous?.Stored.Ports));
            // Before anybody learns a new port.
            if (stored.Ports.Count > 0 && !stored.Ports.Equals(previous?.Stored.Ports))
                _ports.Save();
            announce(stored.User);
            volumes.Prepare();
            // After its own changes to the volumes. What an instance has written before a reboot still counts.
            if (call.Spec.WatchedStorage.Count > 0)
                stored.WatchedSinceUnixMs = previous?.Stored.WatchedSinceUnixMs
                    ?? DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
            folder.Create(stored, call.Spec.Image ? null : site.Artifacts.PathOf(call.Spec), site.Isolation.Users);
            // Instances that follow each other on a volume share a uid, and need distinct registry ids.
            var runs = All.Where(it => it.Stored.User == stored.User)
                .Select(it => it.View.State.Runs)
                .DefaultIfEmpty()
                .Max();
            var state = Lifecycle.First(previous?.View.State ?? new(), runs, call.LeaseBootMs);
            handover?.Make(folder, stored.User);
            var instance = new Instance(site, stored, folder, state, changed);
            instance.Begin();
            _instances[call.Spec.Id] = instance;
            if (call.Spec.Beside is not null)
                AddSidecar(instance);
            volumes.Confirm();
            handover?.Confirm();
        }
        catch
        {
            Release(call.Spec.Id);
            handover?.Undo();
            volumes.Undo();
            if (previous is null)
            {
                Discard(folder, stored.User);
                throw;
            }
            folder.Scrub(stored, site.Trash);
            folder.WriteState(previous.View.State);
            throw;
        }
    }

    // Either the main instance sees the sidecar when it stops, or this sees that it is stopping.
    private void AddSidecar(Instance sidecar)
    {
        site.Sidecars.Add(sidecar);
        if (FindMain(sidecar.Spec) is { } main)
            sidecar.ExtendLease(main.LeaseMs);
        else
            sidecar.Stop();
    }

    private uint DrawUser(InstanceSpec spec)
    {
        // The uid of a volume stays for good, and a later version may be a container.
        var wantsBlock = spec.Image || spec.HasUserOfVolumes;
        var taken = All.Select(it => it.Stored.User)
            .Concat(wantsBlock || !UserBlocks.AreAvailable ? site.Volumes.Users : [])
            .ToHashSet();
        lock (_users)
        {
            for (var draws = 0; draws < MaxUserDraws; draws++)
            {
                // The cgroup shows that another launcher on this machine uses the number.
                var user = UserBlocks.Draw(wantsBlock);
                if (!taken.Contains(user) && !site.Isolation.Cgroups.For(user).Exists && _users.Add(user))
                    return user;
            }
        }
        throw new InstanceRefusedException(
            "All uids that are reserved for instances are in use on this machine. Add nodes."
        );
    }

    private void Forget(Instance instance)
    {
        _instances.TryRemove(instance.Spec.Id, out _);
        Release(instance.Spec.Id);
        changed();
        Discard(instance.Folder, instance.Stored.User);
    }

    private void Discard(InstanceFolder folder, uint user)
    {
        try
        {
            folder.Delete(site.Trash);
            lock (_users)
                _users.Remove(user);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            site.Log($"Can't remove {folder.Root}: {problem.Message}");
        }
    }
}
