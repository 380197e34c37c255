using Crux.Contracts.Instances;
using Crux.Scheduling.Replication;

namespace Crux.Placement.Tests.Replication;

/// <summary>A machine with its disk, its kernel's DRBD, and a daemon that drives the real arbiter.</summary>
internal sealed class ModelNode(NodeId id, ReplicaRun run)
{
    private static readonly TimeSpan SwapTimeout = TimeSpan.FromSeconds(2);

    private ModelDisk? _disk;
    private ReplicaMachine _machine = new(id);
    private ReplicaRecord? _record;
    private ReplicaStep? _step;
    private Instant _stepEnd;
    private Instant _nextRead;

    public NodeId Id => id;

    /// <summary>Null without power, or without a copy.</summary>
    public ModelDrbd? Drbd { get; private set; }

    public ReplicaWait WaitsFor { get; private set; }

    public Instant OffUntil { get; private set; }

    public Instant DaemonDownUntil { get; private set; }

    public Instant PausedUntil { get; set; }

    public Instant IsolatedUntil { get; set; }

    public Instant NoStoreUntil { get; set; }

    public Instant DiskBrokenUntil { get; set; }

    /// <summary>When the flock last heard its daemon.</summary>
    public Instant HeardAt { get; private set; }

    public bool IsRunning => run.Now >= OffUntil && run.Now >= PausedUntil;

    private bool HasStore => run.Now >= IsolatedUntil && run.Now >= NoStoreUntil && run.Now >= run.Store.DownUntil;

    public void PowerOff(Instant until)
    {
        Drbd?.Connection?.End();
        Drbd = null;
        OffUntil = until;
        KillDaemon(until);
    }

    public void KillDaemon(Instant until)
    {
        DaemonDownUntil = until;
        _machine = new(id);
        _record = null;
        _step = null;
    }

    public void Wipe()
    {
        PowerOff(run.Now);
        _disk = null;
    }

    public void Mend()
    {
        OffUntil = DaemonDownUntil = IsolatedUntil = NoStoreUntil = DiskBrokenUntil = Instant.Zero;
        PausedUntil = Instant.Min(PausedUntil, run.Now);
    }

    public void Tick()
    {
        if (!IsRunning)
            return;
        Drbd ??= _disk is null ? null : new(_disk, run.Now);
        if (run.Now < DiskBrokenUntil)
            Drbd?.Detach();
        if (run.Now < DaemonDownUntil)
            return;
        if (run.Now >= IsolatedUntil)
            HeardAt = run.Now;
        if (HasStore && run.Now >= _nextRead)
        {
            _record = run.Store.Record;
            _nextRead = run.Now + run.Delay();
        }
        if (_step is not null && run.Now < _stepEnd)
            return;
        if (_step is ReplicaStep.Run command)
            Execute(command);
        Begin(_machine.Next(run.Now, Observe()));
    }

    private ReplicaFacts Observe()
    {
        var status = Drbd?.StatusAt(run.Now);
        var record = _record;
        if (run.Planted == PlantedFault.ConsistentIsEnough && status is { Disk: DiskState.Consistent })
            status = status with { Disk = DiskState.UpToDate };
        if (run.Planted == PlantedFault.BackupBelieved && record is not null)
            record = record with { IsRestored = false };
        if (run.Planted == PlantedFault.PermitKept && status is { IsConnected: true, IsPrimary: true })
            status = status with { HasPermit = false };
        return new(status, record)
        {
            HasStore = HasStore,
            IsPeerLost = status is not null && run.IsLost(status.Peer.Node),
            WantedPrimary = run.WantedPrimary,
            WantedSecondary = run.WantedSecondary,
        };
    }

    private void Begin(ReplicaStep step)
    {
        WaitsFor = step is ReplicaStep.Wait wait ? wait.For : ReplicaWait.Nothing;
        if (step is ReplicaStep.Wait)
        {
            _step = null;
            return;
        }
        if (run.Planted == PlantedFault.PermitWithoutSwap && Drbd is { IsFrozen: true })
            Drbd.HasPermit = true;
        run.Note($"n{id.Low} {step} at {Drbd?.StatusAt(run.Now)}");
        _step = step;
        _stepEnd = run.Now + (step is ReplicaStep.Swap ? SwapTimeout : run.Delay());
        if (step is ReplicaStep.Swap swap)
            run.Store.Send(run.Now + run.Delay(), swap.Record, stored => Hear(step, stored));
    }

    private void Hear(ReplicaStep swap, ReplicaRecord? stored)
    {
        if (!ReferenceEquals(_step, swap) || !IsRunning || !HasStore)
            return;
        _step = null;
        if (stored is null)
            return;
        _record = stored;
        _machine.Won(stored);
    }

    private void Execute(ReplicaStep.Run step)
    {
        if (run.Planted == PlantedFault.ThawBeforeKill && step.Command == ReplicaCommand.Kill)
            Drbd?.Run(new(ReplicaCommand.Thaw), run.Now, isDiskBroken: false);
        if (step.Command is ReplicaCommand.Create or ReplicaCommand.Retire)
        {
            Drbd?.Connection?.End();
            _disk = step.Command == ReplicaCommand.Create ? new(step.Id, step.Peer) : null;
            Drbd = _disk is null ? null : new(_disk, run.Now);
        }
        Drbd?.Run(step, run.Now, isDiskBroken: run.Now < DiskBrokenUntil);
    }
}
