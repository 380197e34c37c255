using Crux.Contracts.Instances;
using Crux.Launcher.Networks;
using Crux.Launcher.Protocol;
using Crux.Linux;
using Crux.Plumbing;
using Google.Protobuf;

namespace Crux.Launcher.Replicas;

/// <summary>This node's copy of one folder. It carries out the commands of replicas.proto.</summary>
/// <remarks>Thread-safe, if the caller gives it one command at a time. No command waits for a write to the device.</remarks>
internal sealed class Replica : IDisposable
{
    /// <summary>A command waits so long for an unmount that is under way, and then fails.</summary>
    private static readonly TimeSpan UnmountPatience = TimeSpan.FromSeconds(2);

    /// <summary>A copy that has not connected for so long says what may be in its way.</summary>
    private const int BlockedAfterMs = 10_000;

    private readonly ReplicaSite _site;
    private readonly ReplicaPaths _paths;
    private readonly BackingFiles _files;
    private volatile StoredReplica _stored;
    private volatile DrbdStatus _status = DrbdStatus.Down;
    private volatile string _problem = "";
    private volatile bool _hasTriedDisk;

    public Replica(ReplicaSite site, ReplicaPaths paths, StoredReplica stored)
    {
        _site = site;
        _paths = paths;
        _stored = stored;
        _files = new(paths.Folder);
        Content = new(site, paths, stored.Id.Serial, () => _status);
        View = new() { ApartSinceBootMs = Libc.BootMs };
    }

    public string Owner => _paths.Owner;

    public StoredReplica Stored => _stored;

    public ContentDriver Content { get; }

    public DrbdStatus Status => _status;

    /// <summary>As of the last <see cref="Observe"/>. It never changes.</summary>
    public ReplicaView View { get; private set; }

    private DrbdDevice Device =>
        Content.Minor > 0 ? new(_paths, Content.Minor) : throw new IOException("The copy has no disk.");

    /// <summary>Whether <see cref="Tend"/> has anything to do.</summary>
    public bool NeedsTending => MustStandAlone || MayGrow || MayHaveStaleExport;

    /// <summary>Without a disk DRBD skips its comparison of the two copies.</summary>
    public bool MustStandAlone => _status is { Disk: DiskState.Diskless, Link: CopyLink.Connecting };

    private bool MayGrow =>
        _status is { IsPrimary: true, IsSettled: true, Disk: DiskState.UpToDate, PeerDisk: DiskState.UpToDate }
        && Device.SizeBytes < BackingFiles.DeviceBytesFor(_stored.SizeBytes);

    private bool MayHaveStaleExport =>
        _status is { IsPeerPrimary: true } or { Disk: DiskState.Inconsistent or DiskState.Outdated }
        && Content.HasExport;

    private long DeviceBytes { get; set; }

    /// <summary>Brings <see cref="View"/> up to date. Only one thread at a time may call it.</summary>
    public void Observe(Dictionary<int, DrbdStatus> devices)
    {
        var status = _status =
            Content.Minor > 0 ? devices.GetValueOrDefault(Content.Minor, DrbdStatus.Down) : DrbdStatus.Down;
        var view = ReplicaViews.Of(Owner, _stored, status);
        if (status.Disk != DiskState.Diskless)
            _hasTriedDisk = true;
        view.Attaching = !_hasTriedDisk;
        view.Permit = File.Exists(_paths.Permit);
        Content.Describe(view);
        ReplicaViews.Continue(view, View, Libc.BootMs);
        view.Problem = string.Join(' ', new[] { _problem, view.Problem, FindBlock(view) }.Where(it => it.Length > 0));
        View = view;
        // A handshake enlarges the device too.
        var bytes = status.IsPrimary ? Device.SizeBytes : 0;
        if (bytes > DeviceBytes && DeviceBytes > 0)
            Content.NoteGrowth();
        DeviceBytes = bytes;
    }

    /// <summary>A failure goes into the view.</summary>
    /// <param name="giveMinor">Gives the copy a minor that no device has.</param>
    public void Run(ReplicaCall call, Action<Replica> giveMinor)
    {
        Try(() => Execute(call, giveMinor));
        if (call.Command == ReplicaCommand.Attach)
            _hasTriedDisk = true;
    }

    /// <summary>Does what follows from DRBD's state without a command.</summary>
    public void Tend()
    {
        if (MayHaveStaleExport)
            Content.OutdateExport();
        if (MustStandAlone)
            Device.Disconnect();
        if (MayGrow)
            Device.Resize();
    }

    /// <summary>Closes it and removes its devices. Returns false if that fails, and the view then says why.</summary>
    public bool TryTakeDown(TimeSpan? patience = null) =>
        Try(() =>
        {
            if (_status.IsFrozen)
                throw new IOException("The copy is frozen.");
            Content.Close();
            DemandClosed(patience ?? UnmountPatience);
            if (Content.Minor > 0)
                Device.Remove();
            _files.Detach();
            Content.SetMinor(0);
            File.Delete(_paths.Permit);
        });

    /// <summary>Returns false if the work fails, and the view then says why.</summary>
    public bool Try(Action work)
    {
        try
        {
            work();
            _problem = "";
            return true;
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            if (_problem != problem.Message)
                _site.Launcher.Log($"The copy of {Owner}: {problem.Message}");
            _problem = problem.Message;
            return false;
        }
    }

    public void Dispose() => Content.Dispose();

    private void Execute(ReplicaCall call, Action<Replica> giveMinor)
    {
        switch (call.Command)
        {
            case ReplicaCommand.Attach when _status.Disk == DiskState.Diskless:
                Attach(giveMinor);
                break;
            case ReplicaCommand.Connect or ReplicaCommand.ConnectDiscarding when _status.Link == CopyLink.StandAlone:
                Demand(_status.Disk != DiskState.Diskless, "The copy has no disk.");
                _site.Link.Apply();
                Device.Configure(_stored);
                Device.Connect(discards: call.Command == ReplicaCommand.ConnectDiscarding);
                break;
            case ReplicaCommand.Disconnect when _status.Link != CopyLink.StandAlone:
                Device.Disconnect();
                break;
            case ReplicaCommand.ChangePeer:
                Demand(_status.Link == CopyLink.StandAlone, "The copy must disconnect before it gets another peer.");
                Store(new(_stored) { Peer = call.Peer });
                break;
            case ReplicaCommand.SkipFirstResync:
                var areNew =
                    _status is { IsSettled: true, Disk: DiskState.Inconsistent, PeerDisk: DiskState.Inconsistent };
                Demand(areNew, "Only two new copies that are connected can skip their resync.");
                Device.SkipFirstResync();
                break;
            case ReplicaCommand.Permit:
                Directory.CreateDirectory(_paths.Run, Launching.Modes.Private);
                File.WriteAllBytes(_paths.Permit, []);
                break;
            case ReplicaCommand.Revoke when File.Exists(_paths.Permit):
                File.Delete(_paths.Permit);
                break;
            case ReplicaCommand.Promote or ReplicaCommand.ForcePromote:
                Device.Promote(isForced: call.Command == ReplicaCommand.ForcePromote);
                break;
            case ReplicaCommand.Demote when _status.IsPrimary:
                Demand(!_status.IsFrozen, "The copy is frozen.");
                DemandClosed(UnmountPatience);
                Device.Demote();
                break;
            case ReplicaCommand.Open:
                Demand(
                    _status is { IsPrimary: true, IsFrozen: false },
                    "Only a primary that is not frozen can be opened."
                );
                Content.Open();
                break;
            case ReplicaCommand.Close:
                Content.Close();
                break;
            case ReplicaCommand.Kill:
                Content.Kill();
                break;
            case ReplicaCommand.Thaw when _status.IsFrozen:
                // Whatever the caller has done: a user would take the writes that this completes as stored.
                Content.Kill();
                Device.Thaw();
                break;
            case ReplicaCommand.Grow when call.SizeBytes > _stored.SizeBytes:
                _files.Allocate(call.SizeBytes);
                _files.Resize();
                Store(new(_stored) { SizeBytes = call.SizeBytes });
                break;
            case ReplicaCommand.SetTask:
                Content.SetTask(call.Task, call.TaskId);
                break;
        }
    }

    private static void Demand(bool holds, string problem)
    {
        if (!holds)
            throw new IOException(problem);
    }

    private void DemandClosed(TimeSpan patience) =>
        Demand(Content.WaitUntilClosed(patience), "The copy's file system is still in use.");

    private void Attach(Action<Replica> giveMinor)
    {
        var exists = Content.Minor > 0 && DrbdDevice.ReadAll().ContainsKey(Content.Minor);
        if (!exists)
            giveMinor(this);
        _files.Attach(_paths.Run);
        Device.Configure(_stored);
        try
        {
            if (!exists)
                Device.Create();
        }
        catch (IOException)
        {
            // Another program may have taken the minor just now, and its device must not count as this copy's.
            Content.SetMinor(0);
            throw;
        }
        Device.Attach();
    }

    private void Store(StoredReplica stored)
    {
        DurableFile.Replace(_paths.Record, stored.ToByteArray());
        _stored = stored;
    }

    private static string FindBlock(ReplicaView view) =>
        view is { Link: CopyLink.Connecting, Frozen: false }
        && Libc.BootMs - view.ApartSinceBootMs > BlockedAfterMs
        && MachineFirewall.DropsByDefault()
            ? $"This machine's firewall drops incoming connections by default. Allow those on the interfaces {ReplicaLink.Prefix}*, and the link's UDP port."
            : "";
}
