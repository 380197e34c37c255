using System.Net;
using System.Net.Sockets;
using Crux.Launcher.Networks;
using Crux.Launcher.Protocol;
using Crux.Linux;
using Google.Protobuf;
using Microsoft.Win32.SafeHandles;

namespace Crux.Launcher.Routing;

/// <summary>Keeps the router's encrypted links to other nodes, probes them, and routes each peer's blocks through its link.</summary>
/// <remarks>Not thread-safe.</remarks>
internal sealed class LinkDriver(string name, SafeFileHandle router, Links inRouter) : IDisposable
{
    /// <summary>Two handshakes that cross both fail, and WireGuard repeats one after 5 s. So one side of a new link waits.</summary>
    private const int YieldMs = 500;

    /// <summary>Between two attempts to make the device.</summary>
    private const int RetryMs = 5_000;

    /// <summary>Room for the probes of thousands of links. One that finds none counts as unanswered, and is repeated.</summary>
    private const int EchoBufferBytes = 16 << 20;

    private const int IpHeaderBytes = 20,
        EchoRequest = 8,
        MtuDiscovery = 10,
        IgnorePathMtu = 3,
        PathMtu = 14,
        PathMtu6 = 24;

    private readonly WireGuardDevice _device = new(name, router, inRouter);
    private readonly byte[] _answer = new byte[PathProbe.LargestMtu];
    private Dictionary<ByteString, PathProbe> _probes = [];
    private Dictionary<uint, int> _routes = [];
    private RouterPlan _plan = new();
    private Socket? _echo;
    private string _problem = "";
    private long _retryAtMs;

    /// <inheritdoc cref="WireGuardDevice.Drops"/>
    public ulong Drops => _device.Drops;

    /// <inheritdoc cref="WireGuardDevice.EnlargeBuffers"/>
    public void EnlargeBuffers() => _device.EnlargeBuffers();

    /// <summary>Brings the links up to date, and does what is due. A failure goes into the report, because calls within the node still work.</summary>
    public void Apply(RouterPlan plan)
    {
        if (plan.HasLinkPort && Libc.BootMs < _retryAtMs)
            return;
        try
        {
            if (plan is { HasLinkPort: true, Blocks.Count: > 0 })
                Keep(plan);
            else if (_plan.HasLinkPort)
                Dispose();
            _plan = plan;
            _problem = "";
        }
        catch (Exception problem)
            when (problem is IOException or SocketException or ArgumentException or FormatException)
        {
            _problem = problem.Message;
            _retryAtMs = Libc.BootMs + RetryMs;
        }
    }

    public void AddTo(RouterReport report)
    {
        report.Key = _device.Key;
        report.Port = _device.Port;
        report.Problem = _problem;
        report.Links.AddRange(
            _probes.Select(it => new LinkStatus
            {
                Key = it.Key,
                Mtu = it.Value.IsProved ? (uint)it.Value.Mtu : 0,
                SilentMs = it.Value.SilentMs(Libc.BootMs),
            })
        );
    }

    public void Dispose()
    {
        _device.Remove();
        _echo?.Dispose();
        _echo = null;
        _probes = [];
    }

    private static int FindPathMtu(LinkPeer peer)
    {
        var endpoint = IPEndPoint.Parse(peer.Endpoint);
        try
        {
            using var socket = new Socket(endpoint.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            socket.Connect(endpoint);
            var isV4 = endpoint.AddressFamily == AddressFamily.InterNetwork;
            var level = isV4 ? SocketOptionLevel.IP : SocketOptionLevel.IPv6;
            var value = new byte[sizeof(int)];
            socket.GetRawSocketOption((int)level, isV4 ? PathMtu : PathMtu6, value);
            return BitConverter.ToInt32(value);
        }
        catch (SocketException)
        {
            // The machine has no route now.
            return int.MaxValue;
        }
    }

    private void Keep(RouterPlan plan)
    {
        var own = plan.Blocks[0];
        var isNew = _device.Ensure(plan.LinkPort);
        if (isNew)
        {
            _probes = [];
            _routes = [];
        }
        if (isNew || _echo is null || !_plan.Blocks.Take(1).Contains(own))
            OpenEcho(own);
        if (isNew || !plan.Peers.Equals(_plan.Peers) || _problem.Length > 0)
            _device.SetPeers(
                plan.Peers.Select(it => new TunnelPeer(it.Key, it.Endpoint, it.Blocks.Select(InstanceRange.BlockOf)))
            );
        var now = Libc.BootMs;
        var mutual = plan.Peers.Where(peer => peer.IsMutual).ToList();
        _probes = mutual.ToDictionary(
            peer => peer.Key,
            peer => _probes.GetValueOrDefault(peer.Key) ?? new(own < peer.Blocks[0] ? now : now + YieldMs)
        );
        Hear(mutual, now);
        Route(plan.Peers);
        foreach (var peer in mutual.Where(peer => _probes[peer.Key].IsDue(now)))
            Probe(peer, now);
    }

    private void OpenEcho(uint own)
    {
        inRouter.Assign("lo", own, isHidden: true);
        _echo?.Dispose();
        _echo = NetworkNamespace.Enter(router, () =>
            new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Icmp)
        );
        _echo.Blocking = false;
        RawSockets.ForceBuffers(_echo, EchoBufferBytes);
        // Or a route's MTU could never rise again.
        _echo.SetRawSocketOption((int)SocketOptionLevel.IP, MtuDiscovery, BitConverter.GetBytes(IgnorePathMtu));
        _echo.Bind(new IPEndPoint(Ipv4.ToAddress(own), 0));
    }

    private void Hear(List<LinkPeer> peers, long now)
    {
        var byAddress = peers.ToDictionary(peer => peer.Blocks[0]);
        while (_echo!.Poll(0, SelectMode.SelectRead))
        {
            EndPoint source = new IPEndPoint(IPAddress.Any, 0);
            var count = _echo.ReceiveFrom(_answer, ref source);
            if (byAddress.TryGetValue(Ipv4.Of(((IPEndPoint)source).Address), out var peer))
                _probes[peer.Key].Hear(IpHeaderBytes + count, now);
        }
    }

    private void Probe(LinkPeer peer, long now)
    {
        var target = new IPEndPoint(Ipv4.ToAddress(peer.Blocks[0]), 0);
        foreach (var size in _probes[peer.Key].BeginRound(now, FindPathMtu(peer)))
        {
            // The kernel fills in the id and the checksum.
            var request = new byte[size - IpHeaderBytes];
            request[0] = EchoRequest;
            try
            {
                _echo!.SendTo(request, target);
            }
            catch (SocketException)
            {
                // It counts as unanswered.
            }
        }
    }

    private void Route(IEnumerable<LinkPeer> peers)
    {
        var wanted = peers
            .SelectMany(peer => peer.Blocks, (peer, block) => (block, _probes.GetValueOrDefault(peer.Key)?.Mtu))
            .ToDictionary(it => it.block, it => it.Mtu ?? PathProbe.SafeMtu);
        foreach (var block in _routes.Keys.Except(wanted.Keys))
            inRouter.Unroute(InstanceRange.BlockOf(block));
        foreach (var (block, mtu) in wanted.Except(_routes))
            inRouter.RouteThrough(name, InstanceRange.BlockOf(block), mtu);
        _routes = wanted;
    }
}
