using System.Net;
using System.Net.Sockets;
using Crux.Contracts.Instances;
using Crux.Launcher.Protocol;
using Crux.Launcher.Routing;
using Crux.Linux;
using Microsoft.Win32.SafeHandles;

namespace Crux.Launcher.Networks;

/// <summary>The network namespace of one instance. It outlasts the instance's restarts.</summary>
/// <remarks>
/// Thread-safe. The launcher holds it by a descriptor and not by a mount. So if the launcher dies before a process has started,
/// the kernel removes the namespace and its link.
/// </remarks>
public sealed class PrivateNetwork : IDisposable
{
    private const int SocketLevel = 1,
        ReuseAddress = 2,
        Transparent = 19,
        Backlog = 4_096;

    /// <summary>Room for several thousand name queries. The gateway counts those that don't fit.</summary>
    private const int QueryBufferBytes = 4 << 20;

    private readonly Lock _gate = new();
    private readonly List<Socket> _heldPorts = [];
    private readonly StoredSpec _owner;
    private Socket[]? _gatewaySockets;

    /// <param name="handle">The namespace, which this object then owns.</param>
    /// <param name="hasRouter">As in <see cref="NetworkState"/>.</param>
    public PrivateNetwork(StoredSpec stored, SafeFileHandle handle, IPAddress address, bool hasRouter)
    {
        Handle = handle;
        Address = address;
        _owner = stored;
        State = new()
        {
            Address = $"{address}",
            Namespace = NetworkNamespace.InodeOf(handle),
            HasRouter = hasRouter,
            InFlock = !ProxiedNames.ApplyTo(Owner),
        };
        Published = PortMap.Published(stored.Start.Spec, stored.Ports);
        // Nodes on loopback share a machine, and each has only its own address.
        NodeAddress = IPAddress.Parse(stored.Start.NodeAddress) is var node && IPAddress.IsLoopback(node) ? node : null;
    }

    public SafeFileHandle Handle { get; }

    public IPAddress Address { get; }

    /// <summary>The instance for which it was made, with its present names. Its sidecars are in it too.</summary>
    public InstanceSpec Owner => _owner.Start.Spec;

    public NetworkState State { get; }

    public IReadOnlyList<PublishedPort> Published { get; }

    /// <summary>The one address on which its ports are published; null for all of the machine's.</summary>
    public IPAddress? NodeAddress { get; }

    /// <summary>The published ports that lack the node's consent, each with the line that it needs.</summary>
    public IEnumerable<(PublishedPort Port, string Line)> FindClosed(IEnumerable<string> grants) =>
        NodeAddress is not null
            ? []
            : PortConsent
                .FindClosed(Owner, grants)
                .Select(it => (PortMap.Published(Owner, _owner.Ports, it.Port), it.Line));

    /// <summary>Sets up a new namespace: its settings, its rules and the gateway's sockets.</summary>
    public void Prepare() => _gatewaySockets = NetworkNamespace.Enter(Handle, () =>
        {
            Cgroup.TryWrite("/proc/sys/net/ipv4/ip_unprivileged_port_start", "0");
            Cgroup.TryWrite("/proc/sys/net/ipv4/ping_group_range", $"0 {int.MaxValue}");
            Nft.Apply(InsideRules.Script(Owner));
            ConnectHere();
            return OpenGatewaySockets();
        });

    /// <summary>Sets up the inner end of a link that has replaced its first.</summary>
    public void Reconnect() => NetworkNamespace.Enter(Handle, ConnectHere);

    /// <summary>Removes its link, wherever that leads.</summary>
    public void Disconnect() => NetworkNamespace.Enter(Handle, () =>
        {
            using var inside = new Links();
            inside.Delete(NetworkLayout.Interface);
        });

    /// <summary>A socket with which to list and abort its <see cref="TcpSocket"/>s; null if the network is gone.</summary>
    public Netlink? TryOpenDiagnostics()
    {
        lock (_gate)
            return Handle.IsClosed
                ? null
                : NetworkNamespace.Enter(Handle, () => new Netlink(Netlink.SocketDiagnostics));
    }

    /// <summary>Binds the published ports. Another program that wants one then gets an error, instead of a port that nothing reaches.</summary>
    /// <returns>One that is in use; null if all are held.</returns>
    public PublishedPort? HoldPorts() => Published.Where(port => !TryHold(port)).ToList().FirstOrDefault();

    /// <summary>Lets the node's ports go at once. The rest may take longer to remove.</summary>
    public void ReleasePorts()
    {
        lock (_gate)
            _heldPorts.ForEach(socket => socket.Dispose());
    }

    /// <summary>Passes the gateway's TCP listener and UDP socket. The launcher keeps them too, so connections wait while a gateway restarts.</summary>
    public void LendGatewaySockets(Action<IReadOnlyList<SafeSocketHandle>> send)
    {
        lock (_gate)
            send([
                .. (_gatewaySockets ??= NetworkNamespace.Enter(Handle, OpenGatewaySockets)).Select(socket =>
                    socket.SafeHandle
                ),
            ]);
    }

    /// <summary>Passes new TCP sockets, which can reach the instance's ports.</summary>
    public void LendSockets(int count, Action<IReadOnlyList<SafeFileHandle>> send)
    {
        var sockets = new List<SafeFileHandle>();
        try
        {
            send(NetworkNamespace.Enter(Handle, () =>
                {
                    while (sockets.Count < count)
                        sockets.Add(RawSockets.OpenTcp());
                    return sockets;
                }));
        }
        finally
        {
            sockets.ForEach(socket => socket.Dispose());
        }
    }

    public void Dispose()
    {
        ReleasePorts();
        lock (_gate)
        {
            Array.ForEach(_gatewaySockets ?? [], socket => socket.Dispose());
            Handle.Dispose();
        }
    }

    private void ConnectHere()
    {
        // The firewall's rules are for IPv4, so the link carries nothing else.
        Cgroup.TryWrite($"/proc/sys/net/ipv6/conf/{NetworkLayout.Interface}/disable_ipv6", "1");
        using var inside = new Links();
        inside.Assign(NetworkLayout.Interface, Ipv4.Of(Address));
        inside.RouteOutwards(NetworkLayout.Interface);
        // A link to another node takes smaller packets. TCP learns that in its handshake, but a sender of UDP only by losing one.
        if (State.InFlock && InstanceRange.TryParse(_owner.Start.NetworkRange, out var range) is null)
            inside.LimitDatagrams(NetworkLayout.Interface, [range, InstanceRange.Names], PathProbe.SafeMtu);
    }

    private static Socket[] OpenGatewaySockets()
    {
        var address = new IPEndPoint(IPAddress.Parse(NetworkLayout.Resolver), NetworkLayout.GatewayPort);
        Socket[] sockets =
        [
            new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true },
            new(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp),
        ];
        try
        {
            sockets[0].SetRawSocketOption((int)SocketOptionLevel.IP, Transparent, BitConverter.GetBytes(1));
            Array.ForEach(sockets, socket => socket.Bind(address));
            sockets[0].Listen(Backlog);
            RawSockets.ForceBuffers(sockets[1], QueryBufferBytes);
            return sockets;
        }
        catch (SocketException problem)
        {
            Array.ForEach(sockets, socket => socket.Dispose());
            throw new IOException($"Can't listen on {address} in a private network: {problem.Message}", problem);
        }
    }

    private bool TryHold(PublishedPort port)
    {
        var socket = port.IsUdp
            ? new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp)
            : new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        lock (_gate)
            _heldPorts.Add(socket);
        try
        {
            socket.Bind(new IPEndPoint(port.Address ?? NodeAddress ?? IPAddress.Any, port.Outside));
            // .NET has set it for the bind. With it, others could bind a port on which nobody listens.
            socket.SetRawSocketOption(SocketLevel, ReuseAddress, BitConverter.GetBytes(0));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
