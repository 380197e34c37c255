using System.Net.Sockets;
using System.Runtime.InteropServices;
using Crux.Contracts;
using Crux.Contracts.Instances;
using Crux.Launcher.Commands;
using Crux.Launcher.Containers;
using Crux.Launcher.Disks;
using Crux.Launcher.Protocol;
using Crux.Linux;
using Crux.Plumbing;

namespace Crux.Launcher.Launching;

/// <summary>Serves the launcher's socket, with one thread for each call. Only root and the node's user may connect.</summary>
internal sealed class LauncherServer(LauncherSite site, Supervisor supervisor)
{
    /// <summary>Further connections wait in the kernel.</summary>
    private const int MaxCalls = 256;

    private const int SocketLevel = 1,
        PeerCredentials = 17,
        NoSpace = 28;

    private static readonly TimeSpan PeerTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan HangUpPeriod = TimeSpan.FromSeconds(1);

    private readonly object _places = new();
    private readonly CommandCalls _commands = new(site, supervisor.Table);
    private int _calls;
    private int _starts;
    private int _gatewayCalls;
    private volatile bool _shuttingDown;
    private volatile bool _isShutDown;

    /// <summary>Whether anybody is connected besides the gateways. A running node always is.</summary>
    public bool HasClients => Volatile.Read(ref _calls) > Volatile.Read(ref _gatewayCalls);

    /// <summary>Whether a shutdown has stopped all instances.</summary>
    public bool IsShutDown => _isShutDown;

    /// <summary>Binds the socket and serves it on a background thread until the process ends.</summary>
    public void Start()
    {
        var path = Path.Combine(site.Folder, Wire.SocketName);
        File.Delete(path);
        // Never closed: .NET deletes a socket's path when it disposes the socket, and this path goes through the descriptor.
        var folder = Libc.Open(site.Folder, Libc.PathOnly);
        var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        listener.Bind(Wire.EndPoint(folder));
        File.SetUnixFileMode(path, DurableFile.OwnerOnly);
        Libc.Demand(Libc.ChangeOwner(path, site.NodeUser, uint.MaxValue), $"change the owner of {path}");
        listener.Listen();
        LauncherHost.Background(() =>
        {
            using (folder)
            using (listener)
                Accept(listener);
        });
    }

    private static IEnumerable<ReadOnlyMemory<byte>> ReceiveArchive(NetworkStream stream, int? place = null)
    {
        var request = new Reply { SendArtifact = true };
        if (place is not null)
            request.FilePlace = place.Value;
        stream.Write(Wire.Frame(request));
        while (Wire.ReadRequest(stream).Chunk is { IsEmpty: false } chunk)
            yield return chunk.Memory;
    }

    private static void Announce(NetworkStream stream, uint user)
    {
        stream.Write(Wire.Frame(new Reply { User = user }));
        if (!Wire.ReadRequest(stream).Proceed)
            throw new InstanceRefusedException("The node cancelled the start.");
    }

    private void Accept(Socket listener)
    {
        while (true)
        {
            var connection = listener.Accept();
            lock (_places)
            {
                while (_calls >= MaxCalls)
                    Monitor.Wait(_places);
                _calls++;
            }
            LauncherHost.Background(() => Serve(connection));
        }
    }

    private void Serve(Socket connection)
    {
        try
        {
            using var stream = new NetworkStream(connection, ownsSocket: true);
            stream.ReadTimeout = stream.WriteTimeout = (int)PeerTimeout.TotalMilliseconds;
            Span<uint> credentials = stackalloc uint[3];
            connection.GetRawSocketOption(SocketLevel, PeerCredentials, MemoryMarshal.AsBytes(credentials));
            if (credentials[1] != 0 && credentials[1] != site.NodeUser)
                return;
            var request = Wire.ReadRequest(stream);
            stream.Write(Wire.Frame(TryAnswer(request, stream, new Caller((int)credentials[0], credentials[2]))));
            _isShutDown |= request.Shutdown && _shuttingDown;
        }
        catch (Exception problem) when (problem is IOException or SocketException)
        {
            // The caller has gone, or does not speak the protocol.
        }
        finally
        {
            lock (_places)
            {
                _calls--;
                Monitor.Pulse(_places);
            }
        }
    }

    private Reply TryAnswer(Request request, NetworkStream stream, Caller caller)
    {
        try
        {
            return request.Version == Wire.Version
                ? Answer(request, stream, caller)
                : new()
                {
                    Problem =
                        $"The launcher speaks protocol version {Wire.Version}, not {request.Version}. Run 'systemctl restart fulcrum-launcher fulcrum'.",
                };
        }
        catch (Exception problem) when (problem is not OutOfMemoryException)
        {
            // No call may end the launcher: it enforces leases.
            return new() { Problem = Explain(problem) };
        }
    }

    private string Explain(Exception problem) =>
        problem switch
        {
            InstanceRefusedException => problem.Message,
            InvalidDataException => $"The artifact can't be unpacked: {problem.Message}",
            _ when problem.Message.Contains(Marshal.GetPInvokeErrorMessage(NoSpace), StringComparison.Ordinal) =>
                $"The disk that holds {site.Folder} is full. Free some space there.",
            _ => $"The launcher failed: {problem.Message}",
        };

    private Reply Answer(Request request, NetworkStream stream, Caller caller)
    {
        switch (request.CallCase)
        {
            case Request.CallOneofCase.Watch when site.Gateways.Pids.Contains(caller.Pid):
                ServeGateway(() => Watch(stream));
                break;
            case Request.CallOneofCase.Watch when request.Protocol == 0:
                return new() { Problem = ProtocolVersion.FindRefusal("This node's fulcrum", request.Protocol) };
            case Request.CallOneofCase.Watch:
                supervisor.Table.NoteNode();
                Watch(stream);
                break;
            case Request.CallOneofCase.Pulse:
                ServeGateway(() => ReadPulses(stream, caller));
                break;
            case Request.CallOneofCase.Gateway:
                KeepGateway(request.Gateway.Program.Length > 0 ? request.Gateway : null, caller);
                break;
            case Request.CallOneofCase.Drained:
                supervisor.Table.Find(request.Drained)?.NoteDrained(caller.Pid);
                break;
            case Request.CallOneofCase.Sockets:
                LendSockets(request.Sockets, stream);
                break;
            case Request.CallOneofCase.OpenPorts:
                site.Networks.Open(request.OpenPorts.Ports);
                break;
            case Request.CallOneofCase.Router:
                return new() { Router = site.Networks.Answer(request.Router) };
            case Request.CallOneofCase.Address:
                return new() { Address = site.Addresses.Answer(request.Address, site.Consent.Last.Grants) };
            case Request.CallOneofCase.Replica:
                return new() { Replica = supervisor.Replicas.Answer(request.Replica) };
            case Request.CallOneofCase.ReplicaLink:
                return new() { ReplicaLink = supervisor.Replicas.Answer(request.ReplicaLink) };
            case Request.CallOneofCase.Start:
                Start(request.Start, stream);
                break;
            case Request.CallOneofCase.UnpackImage:
                supervisor.Table.Awaited.Unpack(request.UnpackImage, request.LikeDocker, ReceiveArchive(stream));
                break;
            case Request.CallOneofCase.InspectMount:
                return new() { Mount = new MountSources(site.Consent).Inspect(request.InspectMount) };
            case Request.CallOneofCase.Stop:
                supervisor.Table.Stop(request.Stop);
                break;
            case Request.CallOneofCase.DiscardFiles:
                supervisor.Table.DiscardFiles(request.DiscardFiles);
                break;
            case Request.CallOneofCase.Lease:
                supervisor.Table.Find(request.Lease.Id)?.ExtendLease(request.Lease.UntilBootMs);
                supervisor.Wake();
                break;
            case Request.CallOneofCase.Log:
                return new()
                {
                    Log = supervisor.Table.Find(request.Log.Id)?.ReadLog(request.Log) ?? new() { Closed = true },
                };
            case Request.CallOneofCase.Check:
                return new()
                {
                    Problem = supervisor.Table.Find(request.Check) is { } instance
                        ? instance.Check() ?? ""
                        : "the instance is not running",
                };
            case Request.CallOneofCase.Passed:
                supervisor.Table.Find(request.Passed.Id)?.NotePassed(request.Passed.Run);
                break;
            case Request.CallOneofCase.Render:
                supervisor.Table.Find(request.Render.Id)?.Render(request.Render);
                break;
            case Request.CallOneofCase.RemoveVolume:
                supervisor.Table.RemoveVolume(request.RemoveVolume);
                break;
            case Request.CallOneofCase.VolumeRun:
                return new() { VolumeRunEnd = VolumeSession.Run(site, supervisor.Table, request.VolumeRun, stream) };
            case Request.CallOneofCase.VolumeChange:
                VolumeChanges.Make(request.VolumeChange, site, supervisor.Table, supervisor.Replicas.Replace);
                supervisor.Changed();
                break;
            case Request.CallOneofCase.Freeze:
                FreezeSession.Run(supervisor.Table, site.VolumePrograms, request.Freeze, stream);
                break;
            case Request.CallOneofCase.Exec:
                return new() { Exec = new() { ExitCode = _commands.Run(request.Exec, stream) } };
            case Request.CallOneofCase.Disk:
                var freed = request.Disk.Prune ? supervisor.Leftovers.Prune() + supervisor.Replicas.Retired.Prune() : 0;
                return new()
                {
                    Disk = new() { FreedBytes = freed, Users = { LauncherDiskUsers.Measure(site, supervisor.Table) } },
                };
            case Request.CallOneofCase.Shutdown:
                ShutDown();
                break;
            default:
                return new()
                {
                    Problem = "The launcher does not know this call. Run 'systemctl restart fulcrum-launcher'.",
                };
        }
        return new() { Revision = supervisor.Revision };
    }

    private void Start(StartCall call, NetworkStream stream)
    {
        Interlocked.Increment(ref _starts);
        try
        {
            if (_shuttingDown)
                throw new InstanceRefusedException("The machine is shutting down.");
            supervisor.Table.Start(
                call,
                ReceiveArchive(stream),
                user => Announce(stream, user),
                place => ReceiveArchive(stream, place)
            );
        }
        finally
        {
            Interlocked.Decrement(ref _starts);
        }
    }

    private void KeepGateway(GatewayCall? call, Caller caller)
    {
        site.Gateways.Keep(call, caller.Group);
        supervisor.Changed();
    }

    private void LendSockets(SocketsCall call, NetworkStream stream)
    {
        if (call.Listen.Length > 0)
        {
            using var listener = NodeListeners.Open(call.Listen, call.Ipv6Only, call.Udp);
            Send([listener.SafeHandle]);
            return;
        }
        if (call.Router)
        {
            site.Networks.LendGatewayListener(Send);
            return;
        }
        var id = supervisor.Table.Find(call.Id) is { } instance ? SidecarRules.NetworkOf(instance.Spec) : call.Id;
        var network = site.Networks.Find(id)
            ?? throw new InstanceRefusedException("the instance has no private network now");
        if (call.Count > 0)
            network.LendSockets(Math.Min(call.Count, Descriptors.Max), Send);
        else
            network.LendGatewaySockets(Send);

        void Send(IReadOnlyList<SafeHandle> sockets)
        {
            stream.Write(Wire.Frame(new Reply { Descriptors = true }));
            Descriptors.Send(stream.Socket, sockets);
        }
    }

    // Until the connection ends.
    private void ReadPulses(NetworkStream stream, Caller caller)
    {
        do site.Gateways.NotePulse(caller.Pid);
        while (Wire.ReadRequest(stream).Pulse);
    }

    private void ServeGateway(Action serve)
    {
        Interlocked.Increment(ref _gatewayCalls);
        try
        {
            serve();
        }
        finally
        {
            Interlocked.Decrement(ref _gatewayCalls);
        }
    }

    // A watcher sends nothing, so a readable socket means that it has closed the connection.
    private void Watch(NetworkStream stream)
    {
        var gap = TimeSpan.Zero;
        for (var seen = 0L; !stream.Socket.Poll(gap, SelectMode.SelectRead); )
        {
            gap = TimeSpan.Zero;
            if (!supervisor.WaitForChange(seen, HangUpPeriod))
                continue;
            var snapshot = supervisor.Snapshot();
            stream.Write(Wire.Frame(new Reply { Snapshot = snapshot }));
            seen = snapshot.Revision;
            var running = snapshot.Instances.Count(view => view.State.Phase != InstancePhase.Stopped);
            gap = SnapshotPace.GapFor(running);
        }
    }

    private void ShutDown()
    {
        _shuttingDown = true;
        site.Addresses.ShutDown();
        var began = Libc.BootMs;
        while (true)
        {
            var (seen, starts) = (supervisor.Revision, Interlocked.Add(ref _starts, 0));
            var unfinished = supervisor.Table.All.Where(instance =>
                !Lifecycle.IsFinished(instance.Spec, instance.View.State)
            );
            var byProcess = unfinished.ToLookup(instance => instance.Tree is not null);
            var running = byProcess[true].Select(instance => instance.Spec).ToList();
            var due = ShutdownOrder.Due(running, Libc.BootMs - began).Select(spec => spec.Id).ToHashSet();
            foreach (
                var instance in byProcess[false]
                    .Concat(byProcess[true].Where(instance => due.Contains(instance.Spec.Id)))
            )
                instance.Stop(isShutdown: true);
            if (starts == 0 && !supervisor.IsBusy)
                break;
            supervisor.WaitForChange(seen, HangUpPeriod);
        }
        // Before the answer, after which the package may be removed.
        supervisor.Replicas.ShutDown();
        foreach (var instance in supervisor.Table.All)
            site.Networks.Release(instance.Spec.Id);
        site.Gateways.KillAll();
        site.Networks.Maintain(isFinal: true);
    }

    private readonly record struct Caller(int Pid, uint Group);
}
