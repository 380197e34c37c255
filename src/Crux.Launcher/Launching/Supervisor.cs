using Crux.Contracts;
using Crux.Contracts.Instances;
using Crux.Launcher.Disks;
using Crux.Launcher.Protocol;
using Crux.Launcher.Replicas;
using Crux.Linux;

namespace Crux.Launcher.Launching;

/// <summary>The launcher's loop. It sleeps until a process exits, output arrives or a deadline passes, and it publishes snapshots.</summary>
internal sealed class Supervisor : IDisposable
{
    private readonly LauncherSite _site;
    private readonly BootAlarm _alarm = new();
    private readonly object _news = new();
    private long _revision = Libc.BootNanoseconds;
    private int _trimDue;

    public Supervisor(LauncherSite site)
    {
        _site = site;
        site.Volumes.Recover();
        Table = new InstanceTable(site, Changed);
        Leases = new LeaseGuard(() => Table.All);
        ReplicaWatch = new ReplicaWatch(site.Log);
        Replicas = new ReplicaTable(site, Table, ReplicaWatch.Wake, Changed);
        Leftovers = new LeftoverDriver(site, Table);
        Storage = new StorageWatch(site, Table, Changed);
    }

    public InstanceTable Table { get; }

    public LeaseGuard Leases { get; }

    public LeftoverDriver Leftovers { get; }

    public StorageWatch Storage { get; }

    public ReplicaTable Replicas { get; }

    public ReplicaWatch ReplicaWatch { get; }

    public long Revision => Volatile.Read(ref _revision);

    /// <summary>Whether any instance runs or is about to.</summary>
    public bool IsBusy => Table.All.Any(instance => Lifecycle.IsActive(instance.View.State.Phase));

    public void Run(CancellationToken stopping)
    {
        using var registration = stopping.Register(Wake);
        HashSet<int> ready = [];
        var watched = new List<int>();
        while (!stopping.IsCancellationRequested)
        {
            var due = long.MaxValue;
            watched.Clear();
            foreach (var instance in Table.All.Where(instance => instance.View.State.Phase != InstancePhase.Stopped))
            {
                due = Math.Min(due, instance.Step(Libc.BootMs, ready, watched));
                if (instance.View.State.Phase == InstancePhase.Stopped)
                {
                    Table.Release(instance);
                    Volatile.Write(ref _trimDue, 1);
                }
            }
            ready = _alarm.Wait(due, watched);
        }
    }

    /// <summary>Makes the loop look at all instances.</summary>
    public void Wake() => _alarm.Wake();

    /// <summary>Removes old records if an instance has stopped. Not before: after a reboot all are stopped, and most will be started again.</summary>
    public void Trim()
    {
        // A one-off instance has no log, and never starts again.
        foreach (var ended in Table.All.Where(it => it.Spec.OneOff && it.View.State.Phase == InstancePhase.Stopped))
            Table.TryForget(ended);
        if (Interlocked.Exchange(ref _trimDue, 0) == 1)
            Table.Trim();
    }

    /// <summary>Returns whether the revision has passed <paramref name="seen"/> within <paramref name="limit"/>.</summary>
    public bool WaitForChange(long seen, TimeSpan limit)
    {
        lock (_news)
            return _revision != seen || Monitor.Wait(_news, limit);
    }

    public Snapshot Snapshot() =>
        new()
        {
            Revision = Revision,
            Instances = { Table.All.Select(Storage.Describe).OrderBy(view => view.Spec.Id, StringComparer.Ordinal) },
            Warnings =
            {
                _site.Isolation.Warnings,
                Replicas.Link.Warning is { } warning ? [warning] : Array.Empty<string>(),
            },
            NetworkProblem = _site.Networks.Warning ?? "",
            Protocol = ProtocolVersion.Current,
            Router = _site.Networks.RouterInode,
            Features =
            {
                LauncherVersion.EarlierFeatures,
                _site.HasPrivateNetworks ? [LauncherVersion.PrivateNetworks] : Array.Empty<string>(),
            },
            Consent = _site.Consent.Last,
            HasGateway = _site.Gateways.IsWanted,
            Group = _site.Isolation.Group,
            Volumes = { _site.Volumes.All },
            Incoming = { _site.Volumes.AllIncoming },
            Replicas = { Replicas.Views },
            OrphanedCopies = { Replicas.Orphans },
            CanReplicate = Replicas.CanReplicate,
        };

    public void Dispose()
    {
        Leases.Dispose();
        ReplicaWatch.Dispose();
        _alarm.Dispose();
    }

    /// <summary>Has a new snapshot sent, and makes the loops look at all instances.</summary>
    public void Changed()
    {
        lock (_news)
        {
            _revision = Math.Max(_revision + 1, Libc.BootNanoseconds);
            Monitor.PulseAll(_news);
        }
        Wake();
        Leases.Wake();
    }
}
