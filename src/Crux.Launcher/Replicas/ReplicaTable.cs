using System.Collections.Concurrent;
using Crux.Contracts.Instances;
using Crux.Launcher.Launching;

namespace Crux.Launcher.Replicas;

/// <summary>The launcher's copies of replicated folders. It answers the node's calls, and keeps their views up to date.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class ReplicaTable
{
    private static readonly TimeSpan ShutdownPatience = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<string, Replica> _copies = [];
    private readonly KeyedLock _commands = new();
    private readonly Lock _observing = new(),
        _minors = new();
    private readonly ReplicaSite _site;
    private readonly ReplicaStore _store;
    private readonly ReplicaSupport _support;
    private readonly Action _changed;
    private volatile List<ReplicaView> _views = [];
    private volatile List<OrphanedCopy> _orphans = [];
    private volatile bool _isShuttingDown;
    private long _callerBootMs;

    /// <param name="wake">Has <see cref="Observe"/> called soon.</param>
    /// <param name="changed">Called after each change of a snapshot's content.</param>
    public ReplicaTable(LauncherSite launcher, InstanceTable instances, Action wake, Action changed)
    {
        var link = new ReplicaLink(launcher.Folder, () => [.. _copies.Values.Select(it => it.Stored)], launcher.Log);
        _changed = changed;
        _site = new(launcher, instances, link, new(launcher.Folder), () =>
        {
            wake();
            changed();
        });
        _store = new(launcher.Folder, launcher.Volumes, _site.Retired);
        _support = new(launcher.Isolation);
    }

    public IReadOnlyList<ReplicaView> Views => _views;

    public IReadOnlyList<OrphanedCopy> Orphans => _orphans;

    public bool CanReplicate { get; private set; }

    /// <summary>Whether <see cref="Tend"/> must not wait for its next turn.</summary>
    public bool HasUrgentWork => _copies.Values.Any(copy => copy.MustStandAlone);

    public ReplicaGate Gate => _site.Gate;

    public ReplicaLink Link => _site.Link;

    public RetiredStore Retired => _site.Retired;

    /// <summary>Reads the copies. Call it before any instance is adopted or started, and then <see cref="Start"/>.</summary>
    public void Load()
    {
        var owners = _store.Recover();
        if (_site.Launcher.Isolation.Users)
        {
            FolderProgram.KillOrphans(_site.Launcher.Folder);
            Link.Load();
        }
        foreach (var paths in owners.Select(PathsOf))
        {
            // Also if it can't be read: no instance may get an empty folder in its place.
            _site.Gate.Set(paths.Owner, FolderAccess.Closed);
            try
            {
                _copies[paths.Owner] = new(_site, paths, ReplicaStore.Read(paths));
            }
            catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
            {
                _site.Launcher.Log($"Skipped {paths.Folder}: {problem.Message}");
            }
        }
    }

    public void Start()
    {
        FindSupport();
        Observe();
        foreach (var copy in _copies.Values)
            copy.Content.Start();
    }

    /// <summary>Returns why this machine can't hold copies, or null.</summary>
    public string? FindSupport()
    {
        var obstacle = _support.FindObstacle();
        if (CanReplicate == obstacle is null)
            return obstacle;
        CanReplicate = obstacle is null;
        _changed();
        return obstacle;
    }

    /// <summary>Null if the node has no such copy afterwards.</summary>
    /// <exception cref="InstanceRefusedException">The call is not valid, or no copy can be made.</exception>
    public ReplicaView? Answer(ReplicaCall call)
    {
        ReplicaCalls.DemandValid(call);
        // Even a read waits for the last command, which may be that of an earlier daemon.
        using var held = _commands.Enter(call.Owner);
        lock (_minors)
        {
            if (call.CallerBootMs < _callerBootMs)
                throw new InstanceRefusedException("A later daemon has taken over this node's copies.");
            _callerBootMs = call.CallerBootMs;
        }
        if (
            _isShuttingDown
            && call.Command
                is not (ReplicaCommand.None or ReplicaCommand.Kill or ReplicaCommand.Thaw or ReplicaCommand.Permit)
        )
            throw new InstanceRefusedException("The machine is shutting down.");
        Observe();
        if (call.Command != ReplicaCommand.None)
        {
            Execute(call, _copies.GetValueOrDefault(call.Owner));
            Observe();
        }
        return _copies.GetValueOrDefault(call.Owner)?.View;
    }

    /// <inheritdoc cref="ReplicaLink.Answer"/>
    public ReplicaLinkEnd Answer(ReplicaLinkCall call)
    {
        if (_isShuttingDown)
            throw new InstanceRefusedException("The machine is shutting down.");
        if (!CanReplicate && FindSupport() is { } obstacle)
            throw new InstanceRefusedException(obstacle);
        return Link.Answer(call);
    }

    /// <summary>Reads DRBD's states, and pauses the instances of frozen copies. Returns whether there are any such copies.</summary>
    public bool Observe()
    {
        lock (_observing)
        {
            var copies = _copies.Values.OrderBy(copy => copy.Owner, StringComparer.Ordinal).ToList();
            var devices = copies.Count > 0 ? DrbdDevice.ReadAll() : [];
            copies.ForEach(copy => copy.Observe(devices));
            var stale = copies.Where(copy => copy.Status.MayBeStale).Select(copy => copy.Owner).ToList();
            _site.Gate.Pause(stale);
            var views = copies.ConvertAll(copy => copy.View);
            if (!views.SequenceEqual(_views))
            {
                _views = views;
                _changed();
            }
            return stale.Count > 0;
        }
    }

    /// <summary>Does what follows from DRBD's states without a command. It may take seconds.</summary>
    public void Tend()
    {
        foreach (var copy in _copies.Values.Where(copy => copy.NeedsTending))
        {
            using var held = _commands.TryEnter(copy.Owner);
            if (held is null)
                continue;
            Observe();
            copy.Try(copy.Tend);
        }
        // Entrypoints write settings without fsync. ext4 would keep those in memory for 30 s, and a failover find zeros.
        foreach (var copy in _copies.Values.Where(copy => _site.Gate.HasNewUser(copy.Owner)))
            copy.Content.FlushSoon();
        Link.Maintain();
        var orphans = Retired.ListOrphans();
        if (orphans.SequenceEqual(_orphans))
            return;
        _orphans = orphans;
        _changed();
    }

    /// <inheritdoc cref="ContentDriver.Replace"/>
    public void Replace(string owner, string folder) => _copies[owner].Content.Replace(folder);

    /// <summary>After the instances have stopped: takes down each copy that is not frozen, so that its peer need not wait for it.</summary>
    public void ShutDown()
    {
        _isShuttingDown = true;
        foreach (var copy in _copies.Values)
            copy.Try(copy.Content.Close);
        var areDown = true;
        foreach (var copy in _copies.Values)
        {
            using var held = _commands.Enter(copy.Owner);
            Observe();
            areDown &= copy.TryTakeDown(ShutdownPatience);
        }
        Observe();
        if (areDown)
            Link.Remove();
    }

    private ReplicaPaths PathsOf(string owner) => new(_site.Launcher.Folder, owner);

    private void Execute(ReplicaCall call, Replica? copy)
    {
        switch (call.Command)
        {
            case ReplicaCommand.Create when copy is null:
                Create(call);
                break;
            case ReplicaCommand.Create when !copy.Stored.Id.Equals(call.Id):
                throw new InstanceRefusedException($"This node has another copy of {call.Owner}.");
            case ReplicaCommand.Leave
                when copy is { Content.HasExport: false } && Directory.Exists(PathsOf(call.Owner).Folder):
                throw new InstanceRefusedException($"The copy of {call.Owner} has no finished export.");
            case ReplicaCommand.Retire or ReplicaCommand.Leave when copy is not null:
                if (copy.TryTakeDown())
                    copy.Try(() => Remove(copy, call));
                break;
            default:
                copy?.Run(call, GiveMinor);
                break;
        }
    }

    private void Create(ReplicaCall call)
    {
        if (FindSupport() is { } obstacle)
            throw new InstanceRefusedException(obstacle);
        var paths = PathsOf(call.Owner);
        try
        {
            var copy = new Replica(_site, paths, _store.Create(paths, call));
            _copies[call.Owner] = copy;
            copy.Content.Start();
            _site.Changed();
        }
        catch (IOException problem)
        {
            throw new InstanceRefusedException($"This node can't make a copy of {call.Owner}. {problem.Message}");
        }
    }

    private void Remove(Replica copy, ReplicaCall call)
    {
        var paths = PathsOf(copy.Owner);
        using var held = _site.Instances.LockVolumes(copy.Owner);
        copy.Content.AbandonImport();
        if (call.Command == ReplicaCommand.Leave)
            _store.Leave(paths);
        else if (call.IsOrphan)
            Retired.AddOrphan(paths.Folder, paths.Owner);
        else
            _store.Retire(paths);
        _copies.TryRemove(copy.Owner, out _);
        copy.Dispose();
        _site.Gate.Set(copy.Owner, access: null);
        _site.Changed();
        Trash.Delete(paths.Run);
    }

    private void GiveMinor(Replica copy)
    {
        lock (_minors)
            copy.Content.SetMinor(FindFreeMinor());
    }

    private int FindFreeMinor()
    {
        var taken = DrbdDevice.ReadAll().Keys.Concat(_copies.Values.Select(copy => copy.Content.Minor)).ToHashSet();
        return Enumerable.InfiniteSequence(DrbdDevice.FirstMinor, 1).First(minor => !taken.Contains(minor));
    }
}
