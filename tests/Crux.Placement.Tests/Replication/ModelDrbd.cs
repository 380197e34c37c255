using System.Numerics;
using Crux.Contracts.Instances;
using Crux.Scheduling.Replication;

namespace Crux.Placement.Tests.Replication;

/// <summary>
/// One side of a DRBD 8.4 resource with protocol C, <c>fencing resource-and-stonith</c> and <c>on-io-error detach</c>, from one boot to the next.
/// Its fence handler waits for the permit, and its handler of IO errors ends the wait for a connection.
/// </summary>
internal sealed class ModelDrbd(ModelDisk stored, Instant bootedAt)
{
    private BigInteger _pending;

    public ModelDisk Stored => stored;

    public DiskState Disk { get; private set; } = DiskState.Diskless;

    public DiskState PeerDisk { get; private set; }

    public CopyLink Link { get; private set; }

    /// <summary>Set until this side has noticed that the connection is gone.</summary>
    public ModelConnection? Connection { get; private set; }

    public bool IsPrimary { get; private set; }

    public bool IsPeerPrimary { get; private set; }

    public bool IsFrozen { get; private set; }

    public bool Discards { get; private set; }

    public bool HasPermit { get; set; }

    public bool IsOpen { get; private set; }

    public Instant ApartSince { get; private set; } = bootedAt;

    /// <summary>The generation of the data that a primary has shown. Without a disk, it accepts no other.</summary>
    public object? Exposed { get; private set; }

    /// <summary>The writes that an instance was told are stored.</summary>
    public BigInteger Acknowledged { get; private set; }

    private ModelDrbd? Peer => Connection is { IsFlowing: true } ? Connection.Other(this) : null;

    private bool IsPeerBehind => PeerDisk is DiskState.Outdated or DiskState.Inconsistent;

    /// <summary>What a read gives; null if it fails or hangs.</summary>
    public BigInteger? Visible =>
        !IsOpen || IsFrozen ? null
        : Disk == DiskState.UpToDate ? stored.Writes
        : Peer is { Disk: DiskState.UpToDate } peer ? peer.Stored.Writes
        : null;

    public ReplicaStatus StatusAt(Instant now) =>
        new(stored.Id, stored.Peer)
        {
            Disk = Disk,
            PeerDisk = PeerDisk,
            Link = Link,
            ApartFor = Link == CopyLink.Connected ? TimeSpan.Zero : now - ApartSince,
            IsPrimary = IsPrimary,
            IsPeerPrimary = IsPeerPrimary,
            IsFrozen = IsFrozen,
            HasPermit = HasPermit,
            IsOpen = IsOpen,
        };

    /// <summary>The instance sends a write, unless it still waits for one. DRBD completes it if it can.</summary>
    public void Write(Func<BigInteger> next)
    {
        if (IsFrozen && HasPermit)
        {
            SeePeer(DiskState.Outdated, isPrimary: false);
            Thaw();
        }
        if (!IsOpen || IsFrozen)
            return;
        _pending = _pending.IsZero ? next() : _pending;
        Store(_pending);
        if (Connection is { IsFlowing: false })
            return;
        Peer?.Store(_pending);
        Complete();
    }

    public void Run(ReplicaStep.Run step, Instant now, bool isDiskBroken)
    {
        switch (step.Command)
        {
            case ReplicaCommand.Attach when !isDiskBroken && Disk == DiskState.Diskless:
                Attach(now);
                break;
            case ReplicaCommand.Connect
            or ReplicaCommand.ConnectDiscarding when Link == CopyLink.StandAlone && Disk != DiskState.Diskless:
                Link = CopyLink.Connecting;
                Discards = step.Command == ReplicaCommand.ConnectDiscarding;
                break;
            case ReplicaCommand.Disconnect:
                Disconnect(now);
                break;
            case ReplicaCommand.ChangePeer when Link == CopyLink.StandAlone:
                stored.Peer = step.Peer;
                break;
            case ReplicaCommand.SkipFirstResync
                when Peer is { Disk: DiskState.Inconsistent } peer && Disk == DiskState.Inconsistent:
                BeginGeneration();
                SetDisk(DiskState.UpToDate);
                peer.TakeDataOf(this);
                break;
            case ReplicaCommand.Permit or ReplicaCommand.Revoke:
                HasPermit = step.Command == ReplicaCommand.Permit;
                break;
            case ReplicaCommand.Promote or ReplicaCommand.ForcePromote:
                Promote(isForced: step.Command == ReplicaCommand.ForcePromote);
                break;
            case ReplicaCommand.Demote when !IsOpen && !IsFrozen:
                IsPrimary = false;
                stored.CrashedAsPrimary &= !_pending.IsZero;
                break;
            case ReplicaCommand.Open when IsPrimary && !IsFrozen:
                IsOpen = true;
                break;
            // An instance that waits for a write does not stop by itself.
            case ReplicaCommand.Close when !IsFrozen && _pending.IsZero:
            case ReplicaCommand.Kill:
                IsOpen = false;
                break;
            case ReplicaCommand.Thaw when IsFrozen:
                Thaw();
                break;
        }
        Connection?.ExchangeStates();
    }

    /// <summary>An IO error. A peer that has the data goes on without asking anybody.</summary>
    public void Detach()
    {
        if (Disk == DiskState.Diskless)
            return;
        SetDisk(DiskState.Diskless);
        if (Link == CopyLink.Connecting)
            Link = CopyLink.StandAlone;
        Connection?.ExchangeStates();
    }

    public void SeePeer(DiskState disk, bool isPrimary)
    {
        var isLeftAlone = disk == DiskState.Diskless && (PeerDisk != disk || (isPrimary && !IsPeerPrimary));
        PeerDisk = disk;
        IsPeerPrimary = isPrimary;
        if (Disk != DiskState.Diskless)
            stored.IsPeerBehind = IsPeerBehind;
        if (isLeftAlone && (IsPrimary || isPrimary))
            BeginGeneration();
        if (IsPrimary && Disk == DiskState.Diskless && Peer is { Disk: DiskState.UpToDate } peer)
            Exposed = peer.Stored.Generations[^1];
    }

    public void Join(ModelConnection connection)
    {
        Connection = connection;
        Link = CopyLink.Connected;
        Discards = false;
        IsFrozen = false;
    }

    /// <summary>This side notices that the connection has ended.</summary>
    public void Drop(Instant now, CopyLink next)
    {
        Link = next;
        if (Connection is null)
            return;
        Connection.End();
        Connection = null;
        ApartSince = now;
        SeePeer(IsPeerBehind ? PeerDisk : DiskState.Unknown, isPrimary: false);
        IsFrozen = IsPrimary && !IsPeerBehind;
    }

    public void SetDisk(DiskState state)
    {
        Disk = state;
        if (state != DiskState.Diskless)
            stored.State = state == DiskState.UpToDate ? DiskState.Consistent : state;
    }

    /// <summary>The end of a resync.</summary>
    public void TakeDataOf(ModelDrbd source)
    {
        stored.Writes = source.Stored.Writes;
        stored.Generations = source.Stored.Generations;
        stored.CrashedAsPrimary = false;
        source.Stored.CrashedAsPrimary = source.IsPrimary;
        SetDisk(DiskState.UpToDate);
    }

    private void Store(BigInteger write)
    {
        if (Disk != DiskState.Diskless)
            stored.Writes |= write;
    }

    private void Complete()
    {
        var isStored = Disk == DiskState.UpToDate || Peer is { Disk: DiskState.UpToDate };
        if (IsOpen && isStored)
            Acknowledged |= _pending;
        _pending = BigInteger.Zero;
    }

    private void Thaw()
    {
        IsFrozen = false;
        BeginGeneration();
        Complete();
    }

    private void BeginGeneration()
    {
        if (Disk == DiskState.Diskless)
            return;
        stored.Generations = stored.Generations.Add(new());
        Exposed = stored.Generations[^1];
    }

    private void Attach(Instant now)
    {
        if (Connection is { IsFlowing: false })
            return;
        var isAhead = stored is { State: DiskState.Consistent, IsPeerBehind: true };
        SetDisk(isAhead ? DiskState.UpToDate : stored.State);
        if (Connection is not null)
            Connection.Negotiate(now);
        else
            PeerDisk = stored.IsPeerBehind ? DiskState.Outdated : DiskState.Unknown;
    }

    private void Disconnect(Instant now)
    {
        if (Peer is { } peer && (IsPrimary || peer.IsPrimary))
        {
            var (primary, secondary) = IsPrimary ? (this, peer) : (peer, this);
            if (secondary.Disk == DiskState.UpToDate && primary.Disk == DiskState.UpToDate)
                secondary.SetDisk(DiskState.Outdated);
            Connection!.ExchangeStates();
            primary.BeginGeneration();
        }
        Drop(now, CopyLink.StandAlone);
    }

    private void Promote(bool isForced)
    {
        if (Connection is { IsFlowing: false } || Peer is { IsPrimary: true })
            return;
        var isAlone = Connection is null;
        if (isAlone && !IsPeerBehind && !HasPermit && !isForced)
            return;
        // The handler's answer makes a consistent disk up to date.
        if (isAlone && (Disk == DiskState.Consistent || (isForced && Disk != DiskState.Diskless)))
            SetDisk(DiskState.UpToDate);
        if (Disk != DiskState.UpToDate && Peer is not { Disk: DiskState.UpToDate })
            return;
        if (isAlone)
            SeePeer(DiskState.Outdated, isPrimary: false);
        IsPrimary = true;
        stored.CrashedAsPrimary = true;
        Exposed = stored.Generations.LastOrDefault();
        if (isAlone || PeerDisk == DiskState.Diskless)
            BeginGeneration();
    }
}
