using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Crux.Contracts;
using Crux.Contracts.Instances;
using Crux.Launcher.Networks;
using Crux.Linux;

namespace Crux.Launcher.Launching;

/// <summary>Assigns ports. Each port is claimed by an abstract Unix socket, which all launchers in one network namespace see.</summary>
/// <remarks>Thread-safe.</remarks>
public sealed class PortPool(PortLedger ledger, int ephemeralFirst, int ephemeralLast)
{
    public const int FirstPort = 21_000;

    // Other nodes on this machine may start later and need the flock's default port. The proxy uses the next one.
    private const int FlockPort = NodeSockets.DefaultPort;

    private readonly Lock _gate = new();
    private readonly Dictionary<int, (string Id, List<Socket> Sockets)> _claims = [];

    public static PortPool ForThisMachine(PortLedger ledger)
    {
        var range = File.ReadAllText("/proc/sys/net/ipv4/ip_local_port_range")
            .Split(['\t', ' '], StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        return new(
            ledger,
            int.Parse(range[0], CultureInfo.InvariantCulture),
            int.Parse(range[1], CultureInfo.InvariantCulture)
        );
    }

    /// <summary>Reads which service had which port. Call it before all else.</summary>
    public void Load(Action<string> log)
    {
        try
        {
            ledger.Load();
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            log($"Can't read which service had which port, so a port may go to another service: {problem.Message}");
        }
    }

    /// <inheritdoc cref="PortLedger.Save"/>
    public void Save() => ledger.Save();

    /// <summary>Claims the ports of <paramref name="spec"/>. It keeps those in <paramref name="previous"/> if they are free.</summary>
    /// <exception cref="InstanceRefusedException">A fixed port is in use, or no port is free. Call <see cref="Release"/> then.</exception>
    public Dictionary<string, int> Assign(InstanceSpec spec, IPAddress address, IDictionary<string, int>? previous)
    {
        var ports = new Dictionary<string, int>();
        lock (_gate)
        {
            foreach (var port in PortMap.OnNode(spec).OrderBy(port => port.Number == 0))
            {
                var owner = OwnerOf(spec, port);
                if (
                    port.Number == 0
                    && previous?.TryGetValue(port.Name, out var old) == true
                    && TryKeep(spec.Id, owner, address, old)
                )
                    ports[port.Name] = Note(old, owner);
                else if (port.Number == 0)
                    ports[port.Name] = Note(Choose(spec.Id, owner, address), owner);
                else if (spec.PrivateNetwork && ports.ContainsValue(port.Number))
                    ports[port.Name] = port.Number;
                else if (
                    IsFree(address, port.Number, reuse: true) && TryClaim(spec.Id, address, port.Number, chosen: false)
                )
                    ports[port.Name] = Note(port.Number, owner);
                else
                    throw new InstanceRefusedException(
                        $"Port {port.Number} is in use on this node, or needs root. Stop what uses it, or let the node choose a port."
                    );
            }
        }
        return ports;
    }

    /// <summary>The number of a port for the next run of an instance: <paramref name="number"/>, unless another program has taken it.</summary>
    /// <exception cref="InstanceRefusedException">It is fixed and taken, or no port is free.</exception>
    public int Renew(InstanceSpec spec, PortSpec port, IPAddress address, int number)
    {
        if (port.Number != 0)
        {
            return Listener.At(address, number) is null
                ? number
                : throw new InstanceRefusedException(
                    $"Another program listens on port {number}. Stop it ('ss -tlpn' names it), or let the node choose a port."
                );
        }
        lock (_gate)
        {
            var owner = OwnerOf(spec, port);
            var isClaimed = _claims.GetValueOrDefault(number).Id == spec.Id;
            if (isClaimed ? IsUnused(number, reuse: true) : TryKeep(spec.Id, owner, address, number))
                return number;
            var chosen = Note(Choose(spec.Id, owner, address), owner);
            if (isClaimed)
                Drop(number);
            return chosen;
        }
    }

    /// <summary>Notes the ports of a stopped instance, which a launcher of an earlier release has not.</summary>
    public void Remember(InstanceSpec spec, IDictionary<string, int> ports)
    {
        foreach (var port in PortMap.OnNode(spec).Where(port => ledger.OwnerOf(ports[port.Name]) is null))
            Note(ports[port.Name], OwnerOf(spec, port));
    }

    /// <summary>Claims the ports of an adopted instance again.</summary>
    public void Restore(InstanceSpec spec, IPAddress address, IDictionary<string, int> ports)
    {
        lock (_gate)
        {
            foreach (var port in PortMap.OnNode(spec))
                TryClaim(spec.Id, address, Note(ports[port.Name], OwnerOf(spec, port)), chosen: port.Number == 0);
        }
    }

    /// <summary>The id of the instance that has claimed a port; null if none has.</summary>
    public string? HolderOf(int port)
    {
        lock (_gate)
            return _claims.GetValueOrDefault(port).Id;
    }

    public void Release(string id)
    {
        lock (_gate)
            _claims.Where(claim => claim.Value.Id == id).Select(claim => claim.Key).ToList().ForEach(Drop);
    }

    private static string OwnerOf(InstanceSpec spec, PortSpec port) =>
        $"{InstanceName.Parse(spec.Instance).Api}:{port.Name}";

    // On any address, and for UDP too: the list does not say what a program binds.
    private static bool IsUnused(int port, bool reuse)
    {
        using var datagrams = new Socket(SocketType.Dgram, ProtocolType.Udp);
        var any = datagrams.AddressFamily == AddressFamily.InterNetworkV6 ? IPAddress.IPv6Any : IPAddress.Any;
        return IsFree(null, port, reuse) && TryBind(datagrams, new IPEndPoint(any, port));
    }

    // .NET sets SO_REUSEADDR for ProtocolType.Tcp. Without it, connections in TIME_WAIT count as use, as they do for many programs.
    private static bool IsFree(IPAddress? address, int port, bool reuse)
    {
        address ??= Socket.OSSupportsIPv6 ? IPAddress.IPv6Any : IPAddress.Any;
        using var probe = new Socket(
            address.AddressFamily,
            SocketType.Stream,
            reuse ? ProtocolType.Tcp : ProtocolType.Unspecified
        );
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

    // A stale address must not lead to another service. So an owner gets its own ports first, and another's only when no other is left.
    private int Choose(string id, string owner, IPAddress address)
    {
        var known = ledger.OldestFirst;
        var own = known.Where(it => it.Owner == owner).Select(it => it.Number);
        var unused = Enumerable
            .Range(FirstPort, ushort.MaxValue - FirstPort + 1)
            .Where(port => ledger.OwnerOf(port) is null);
        foreach (var port in own.Concat(unused).Concat(known.Select(it => it.Number)).Where(MayBeChosen))
        {
            if (
                !_claims.ContainsKey(port)
                && TryClaim(id, address, port, chosen: true, () => IsUnused(port, reuse: false))
            )
                return port;
        }
        throw new InstanceRefusedException(
            $"No port from {FirstPort} up is free outside the ephemeral range. Narrow net.ipv4.ip_local_port_range, or give the port a number."
        );
    }

    private bool MayBeChosen(int port) =>
        port >= FirstPort
        && (port < ephemeralFirst || port > ephemeralLast)
        && port is not (FlockPort or FlockPort + 1);

    private bool TryKeep(string id, string owner, IPAddress address, int port) =>
        (ledger.OwnerOf(port) ?? owner) == owner
        && IsUnused(port, reuse: true)
        && TryClaim(id, address, port, chosen: true);

    // A fixed port is noted too, so that it is not chosen for another service later.
    private int Note(int port, string owner)
    {
        if (port >= FirstPort)
            ledger.Note(port, owner);
        return port;
    }

    private void Drop(int port)
    {
        _claims.Remove(port, out var claim);
        claim.Sockets.ForEach(socket => socket.Dispose());
        if (ledger.OwnerOf(port) is { } owner)
            ledger.Note(port, owner);
    }

    // Nodes that share a network namespace may use the same fixed port, each on its own address. A chosen port is unique, because programs often listen on all addresses.
    private bool TryClaim(string id, IPAddress address, int port, bool chosen, Func<bool>? confirm = null)
    {
        string[] names = chosen ? [$"{port}", $"{port}@{address}"] : [$"{port}@{address}"];
        var claims = names
            .Select(_ => new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified))
            .ToList();
        if (
            claims.Zip(names).All(it => TryBind(it.First, new UnixDomainSocketEndPoint($"\0crux-port-{it.Second}")))
            && confirm?.Invoke() != false
        )
        {
            _claims[port] = (id, [.. _claims.GetValueOrDefault(port).Sockets ?? [], .. claims]);
            return true;
        }
        claims.ForEach(claim => claim.Dispose());
        return false;
    }
}
