using System.Numerics;
using Crux.Contracts.Instances;
using Crux.Placement.Tests.Replication;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling.Replication;

namespace Crux.Placement.Tests.Pairs;

/// <summary>What one node's launcher has of one folder: a plain one, a copy on the model of DRBD, or both. Each write is one bit.</summary>
/// <param name="names">The volumes that the folder has ever had.</param>
internal sealed class SimulatedCopy(SimulatedNode node, string owner, SortedSet<string> names)
{
    /// <summary>The write by which a copy gets content.</summary>
    public static readonly BigInteger Content = 1;

    private ModelDisk? _disk;
    private long _size;
    private string _problem = "";
    private (ContentTask Kind, ulong Id, bool IsDone, string Problem) _task = (default, 0, false, "");
    private BigInteger? _exported;
    private bool _wasReady;

    public SimulatedNode Node => node;

    public string Owner => owner;

    /// <summary>Null without power, or without a copy.</summary>
    public ModelDrbd? Drbd { get; private set; }

    public CopyKeeper Keeper { get; private set; } = new(node.Id, owner);

    /// <summary>Null if the node has no plain folder.</summary>
    public BigInteger? Plain { get; set; }

    public bool HasOrphan { get; private set; }

    public bool IsDiskBroken { get; set; }

    /// <summary>Why an import fails; empty if it doesn't.</summary>
    public string ImportProblem { get; set; } = "";

    /// <summary>It can't grow beyond this.</summary>
    public long RoomBytes { get; set; } = long.MaxValue;

    public int UsedPercent { get; set; } = 10;

    public bool IsReady => Drbd is { IsOpen: true } && (_wasReady || !((Drbd.Visible ?? 0) & Content).IsZero);

    private bool IsUsed => node.Specs.Any(spec => spec.VolumeOwners.Contains(owner));

    public ReplicaView? Read(Instant now) =>
        Drbd?.StatusAt(now) is not { } status
            ? null
            : new()
            {
                Owner = owner,
                Id = ReplicaSets.NameOf(status.Id),
                Peer = ReplicaSets.NameOf(status.Peer),
                Disk = status.Disk,
                PeerDisk = status.PeerDisk,
                Link = status.Link,
                ApartSinceBootMs = status.IsConnected ? 0 : Drbd.ApartSince.Ticks / TimeSpan.TicksPerMillisecond,
                Primary = status.IsPrimary,
                PeerPrimary = status.IsPeerPrimary,
                Frozen = status.IsFrozen,
                Permit = status.HasPermit,
                Open = status.IsOpen,
                Ready = IsReady,
                SizeBytes = _size,
                TotalBytes = IsReady ? _size : 0,
                FreeBytes = IsReady ? _size / 100 * (100 - UsedPercent) : 0,
                TaskId = _task.Id,
                TaskDone = _task.IsDone,
                TaskProblem = _task.Problem,
                Problem = _problem,
            };

    public void Tick(Instant now)
    {
        if (!node.IsPowered)
        {
            Drbd?.Connection?.End();
            Drbd = null;
            Keeper = new(node.Id, owner);
        }
        else
        {
            Drbd ??= _disk is null ? null : new(_disk, now);
        }
        if (IsDiskBroken)
            Drbd?.Detach();
        // The fence handler answers, and a pending write ends, also while no instance writes.
        if (Drbd is { IsFrozen: true, HasPermit: true } or { IsOpen: true })
            Drbd.Write(() => Drbd.Stored.Writes & Content);
        if (Drbd is { IsOpen: true, IsFrozen: false } && _task is { IsDone: false, Problem: "" })
            Work();
        ListVolumes();
    }

    public void Run(ReplicaCall call, Instant now)
    {
        switch (call.Command)
        {
            case ReplicaCommand.Create:
                _disk = new(ReplicaSets.IdOf(call.Id), ReplicaSets.IdOf(call.Peer));
                Drbd = new(_disk, now);
                _size = call.SizeBytes;
                break;
            case ReplicaCommand.Retire or ReplicaCommand.Leave:
                Plain = call.Command == ReplicaCommand.Leave ? _exported!.Value : Plain;
                HasOrphan |= call.IsOrphan;
                Drbd?.Connection?.End();
                (_disk, Drbd, _exported) = (null, null, null);
                break;
            case ReplicaCommand.Grow:
                _problem = call.SizeBytes > RoomBytes ? "The disk is too small." : "";
                _size = call.SizeBytes > RoomBytes ? _size : call.SizeBytes;
                break;
            case ReplicaCommand.SetTask:
                _task = (call.Task, call.TaskId, false, "");
                _exported = null;
                break;
            default:
                var step = new ReplicaStep.Run(call.Command) { Peer = ReplicaSets.IdOf(call.Peer) };
                Drbd!.Run(step, now, IsDiskBroken);
                break;
        }
        ListVolumes();
    }

    private void Work()
    {
        if (_task.Kind is ContentTask.Import or ContentTask.FinishImport && ImportProblem.Length > 0)
        {
            _task.Problem = ImportProblem;
            return;
        }
        if (_task.Kind is ContentTask.FinishImport or ContentTask.FinishExport && IsUsed)
            return;
        if (_task.Kind is ContentTask.StartEmpty or ContentTask.FinishImport && !IsReady)
        {
            Assert.True(_task.Kind == ContentTask.FinishImport || Plain is null, "An empty folder hides a plain one.");
            Drbd!.Write(() => (Plain ?? 0) | Content);
        }
        if (_task.Kind == ContentTask.FinishExport)
            _exported = Drbd!.Visible;
        _task.IsDone = true;
    }

    private void ListVolumes()
    {
        var own = node.Volumes.Where(id => id.StartsWith($"{owner}.", StringComparison.Ordinal)).ToList();
        names.UnionWith(own);
        if (_wasReady && !IsReady)
            node.KillUsersOf(owner);
        else if (own.Count > 0 && !_wasReady)
            Plain ??= 0;
        _wasReady = IsReady;
        Plain = IsReady ? null : Plain;
        _task = Drbd is { IsOpen: true } ? _task : (default, 0, false, "");
        if (IsReady || Plain is not null)
            node.Volumes.UnionWith(names);
        else
            node.Volumes.ExceptWith(own);
    }
}
