using System.Net;
using System.Net.Sockets;
using Crux.Linux;

namespace Crux.Ingress.Addresses;

/// <summary>Runs the <see cref="AddressMachine"/> of one address in the gateway. It has its own thread, so requests don't delay its messages.</summary>
/// <param name="look">What the gateway knows of its own fitness.</param>
/// <param name="recall">The record in the gateway's table.</param>
internal sealed class AddressDriver(
    string launcherFolder,
    NodeId self,
    string address,
    string secret,
    Func<AddressFitness> look,
    Func<AddressRecord?> recall
)
{
    /// <summary>With more, the rest waits for the next tick.</summary>
    private const int MaxDatagramsPerTick = 1_024;

    /// <summary>So often it looks for the launcher's answer.</summary>
    private static readonly TimeSpan CallPeriod = TimeSpan.FromMilliseconds(10);

    private readonly AddressLease _lease = new(launcherFolder, address);
    private readonly AddressFamily _family = IPAddress.Parse(address).AddressFamily;
    private volatile AddressReport? _report;
    private volatile bool _isStopped,
        _releases;
    private AddressMachine? _machine;
    private AddressHistory _history;
    private string? _socketProblem;

    public string Secret => secret;

    /// <summary>Null until it knows. Nobody changes the result. Thread-safe.</summary>
    public AddressReport? Report => _report;

    public static Instant At(long bootMs) => Instant.Zero + TimeSpan.FromMilliseconds(bootMs);

    /// <summary>An exception ends the gateway, and the launcher starts another.</summary>
    public void Start() => new Thread(Run) { IsBackground = true, Name = "address" }.Start();

    /// <summary>Thread-safe.</summary>
    /// <param name="release">False leaves the address to a successor on this machine, for as long as its lease lasts.</param>
    public void Stop(bool release)
    {
        _releases = release;
        _isStopped = true;
    }

    private void Run()
    {
        using var codec = new AddressCodec(secret, address);
        AddressSocket? socket = null;
        try
        {
            while (!_isStopped)
            {
                socket = Reopen(socket);
                Step(socket, codec);
                var pause = _lease.IsCalling ? CallPeriod : AddressMachine.TickPeriod;
                if (socket is null)
                    Poller.Wait([], pause);
                else
                    socket.Wait(pause);
            }
            if (_releases)
                Release(socket, codec);
        }
        finally
        {
            socket?.Dispose();
        }
    }

    private void Step(AddressSocket? socket, AddressCodec codec)
    {
        var now = At(Libc.BootMs);
        if (_lease.Collect(now) is { } probed)
            _machine?.NoteProbe(now, probed.OtherMac.Length > 0 ? probed.OtherMac : null);
        var problem = _lease.Problem ?? _socketProblem;
        var step = default(AddressStep);
        if (socket is not null)
        {
            _machine ??= new(self, now, _lease.Place!.Held);
            // Before the tick: after a stall, they say that the holder is alive, or that there is a new one.
            for (var count = 0; count < MaxDatagramsPerTick && socket.TryReceive(out var datagram); count++)
            {
                if (codec.Read(datagram) is { } message)
                    _machine.Receive(now, message);
            }
        }
        if (_machine is not null)
        {
            var fitness = look();
            _history = AddressHistory.Of(recall(), address);
            _machine.NoteHistory(_history);
            step = _machine.Tick(now, fitness with { CanHold = fitness.CanHold && problem is null });
            problem ??= fitness.CanHold ? DescribeObstacle(_machine) : "A port of its ingress is not open.";
        }
        if (step.Send is { } own)
            socket?.Send(codec.Write(own));
        _lease.Keep(now, _machine?.Role, step);
        Publish(now, problem);
    }

    private static string? DescribeObstacle(AddressMachine machine) =>
        machine switch
        {
            { Stranger: { } mac } => $"The machine with the MAC {mac} has it, so no node takes it, even while that "
                + "machine is off. Choose a free address. If that machine has given it up, apply the list with any change.",
            { Obstacle: { } mac } =>
                $"The machine with the MAC {mac} has it. If that is an ingress node, open UDP port "
                    + $"{AddressSocket.Port} between them; if not, choose a free address.",
            _ => null,
        };

    private void Publish(Instant now, string? problem)
    {
        if (_machine is null && problem is null)
            return;
        _report = new()
        {
            Address = address,
            // Not before the launcher has it.
            Holds = _machine?.Role == AddressRole.Holding && _lease.IsHeld,
            OtherHolders = { _machine?.ListOtherHolders(now).Select(node => $"{node}") ?? [] },
            Problem = problem ?? "",
            ListRevision = _history.ListRevision,
            Stranger = _machine?.Stranger ?? "",
        };
    }

    private AddressSocket? Reopen(AddressSocket? socket)
    {
        if (_lease.Place?.Interface is not { } index || index == socket?.Interface)
            return socket;
        socket?.Dispose();
        try
        {
            _socketProblem = null;
            return new(_family, index);
        }
        catch (SocketException problem)
        {
            _socketProblem = $"It can't open UDP port {AddressSocket.Port}: {problem.Message}.";
            return null;
        }
    }

    private void Release(AddressSocket? socket, AddressCodec codec)
    {
        if (_machine?.Role == AddressRole.Holding && _machine.Tick(At(Libc.BootMs), default).Send is { } last)
            socket?.Send(codec.Write(last));
        _ = _lease.ReleaseAsync();
    }
}
