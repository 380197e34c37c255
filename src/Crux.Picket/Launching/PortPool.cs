using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Crux.Picket.Launching;

/// <summary>Assigns ports. Each port is claimed by an abstract Unix socket, which all launchers in one network namespace see.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class PortPool(int ephemeralFirst, int ephemeralLast)
{
    public const int FirstPort = 21_000;

    // Other nodes on this machine may start later and need the flock's default port. The proxy uses the next one.
    private const int FlockPort = Node.CruxNodeOptions.DefaultPort;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, List<Socket>> _claims = [];
    private int _next = FirstPort;

    public static PortPool ForThisMachine()
    {
        var range = File.ReadAllText("/proc/sys/net/ipv4/ip_local_port_range").Split(['\t', ' '], StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        return new(int.Parse(range[0], CultureInfo.InvariantCulture), int.Parse(range[1], CultureInfo.InvariantCulture));
    }

    /// <summary>Claims the ports of <paramref name="spec"/>. It keeps those in <paramref name="previous"/> if they are free.</summary>
    /// <exception cref="InstanceRefusedException">A fixed port is in use, or no port is free. Call <see cref="Release"/> then.</exception>
    public Dictionary<string, int> Assign(InstanceSpec spec, IPAddress address, IDictionary<string, int>? previous)
    {
        var ports = new Dictionary<string, int>();
        lock (_gate)
        {
            foreach (var port in spec.Ports.OrderBy(port => port.Number == 0))
            {
                if (port.Number == 0)
                    ports[port.Name] = previous?.TryGetValue(port.Name, out var old) == true && IsFree(null, old, reuse: true) && TryClaim(spec.Id, address, old, chosen: true) ? old : Choose(spec.Id, address);
                else if (IsFree(address, port.Number, reuse: true) && TryClaim(spec.Id, address, port.Number, chosen: false))
                    ports[port.Name] = port.Number;
                else
                    throw new InstanceRefusedException($"Port {port.Number} is in use on this node, or needs root. Stop what uses it, or let the node choose a port.");
            }
        }
        return ports;
    }

    /// <summary>Claims the ports of an adopted instance again.</summary>
    public void Restore(InstanceSpec spec, IPAddress address, IDictionary<string, int> ports)
    {
        lock (_gate)
        {
            foreach (var port in spec.Ports)
                TryClaim(spec.Id, address, ports[port.Name], chosen: port.Number == 0);
        }
    }

    public void Release(string id)
    {
        lock (_gate)
        {
            if (_claims.Remove(id, out var claims))
                claims.ForEach(claim => claim.Dispose());
        }
    }

    // .NET sets SO_REUSEADDR for ProtocolType.Tcp. Without it, connections in TIME_WAIT count as use, as they do for many programs.
    private static bool IsFree(IPAddress? address, int port, bool reuse)
    {
        address ??= Socket.OSSupportsIPv6 ? IPAddress.IPv6Any : IPAddress.Any;
        using var probe = new Socket(address.AddressFamily, SocketType.Stream, reuse ? ProtocolType.Tcp : ProtocolType.Unspecified);
        if (address.Equals(IPAddress.IPv6Any))
            probe.DualMode = true;
        return TryBind(probe, new IPEndPoint(address, port));
    }

    private static bool TryBind(Socket socket, EndPoint endPoint)
    {
        try
        {
            socket.Bind(endPoint);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    // Round robin, so that a client with an old address does not reach the next instance.
    private int Choose(string id, IPAddress address)
    {
        for (var tried = FirstPort; tried <= ushort.MaxValue; tried++)
        {
            var port = _next;
            _next = port == ushort.MaxValue ? FirstPort : port + 1;
            if ((port < ephemeralFirst || port > ephemeralLast) && port is not (FlockPort or FlockPort + 1) && TryClaim(id, address, port, chosen: true, () => IsFree(null, port, reuse: false)))
                return port;
        }
        throw new InstanceRefusedException($"No port from {FirstPort} up is free outside the ephemeral range. Narrow net.ipv4.ip_local_port_range, or give the port a number.");
    }

    // Nodes that share a network namespace may use the same fixed port, each on its own address. A chosen port is unique, because programs often listen on all addresses.
    private bool TryClaim(string id, IPAddress address, int port, bool chosen, Func<bool>? confirm = null)
    {
        string[] names = chosen ? [$"{port}", $"{port}@{address}"] : [$"{port}@{address}"];
        var claims = names.Select(_ => new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified)).ToList();
        if (claims.Zip(names).All(it => TryBind(it.First, new UnixDomainSocketEndPoint($"\0crux-port-{it.Second}"))) && confirm?.Invoke() != false)
        {
            _claims[id] = [.. _claims.GetValueOrDefault(id, []), .. claims];
            return true;
        }
        claims.ForEach(claim => claim.Dispose());
        return false;
    }
}
