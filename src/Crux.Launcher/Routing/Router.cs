using System.Net;
using System.Net.Sockets;
using Crux.Launcher.Networks;
using Crux.Launcher.Protocol;
using Crux.Linux;
using Microsoft.Win32.SafeHandles;

namespace Crux.Launcher.Routing;

/// <summary>The network namespace between a node's instances, its machine and its links. No firewall of the machine sees calls between instances.</summary>
/// <remarks>Not thread-safe.</remarks>
internal sealed class Router : IDisposable
{
    private const int Backlog = 4_096;

    private static readonly (string Name, string Value)[] Settings =
    [
        ("ipv6/conf/default/disable_ipv6", "1"),
        ("ipv4/ip_forward", "1"),
        // An instance can send only from its own address, and the machine from none of theirs.
        ("ipv4/conf/all/rp_filter", "1"),
        ("ipv4/conf/default/rp_filter", "1"),
        ("ipv4/conf/all/send_redirects", "0"),
        ("ipv4/conf/default/send_redirects", "0"),
        ("ipv4/icmp_ratelimit", "0"),
        ("ipv4/ping_group_range", "0 0"),
        // The entry is all that ties a connection to its instance, so it must outlast any idle time: 20 days.
        ("netfilter/nf_conntrack_tcp_timeout_established", "1728000"),
        ("netfilter/nf_conntrack_tcp_timeout_time_wait", "10"),
        ("netfilter/nf_conntrack_tcp_be_liberal", "1"),
    ];

    private readonly RouterNamespace _namespace;
    private readonly int _group;
    private readonly string _uplink,
        _tunnel;
    private readonly Links _links;
    private readonly Netlink _netfilter;
    private readonly LinkDriver _peers;
    private readonly Dictionary<string, ulong> _drops = [];
    private Dictionary<ulong, ulong>? _seen;
    private (RouterPlan Plan, OutsideAccess Outside, string Script)? _applied;
    private RuleSide? _side;
    private Socket? _gatewayListener;

    private Router(RouterNamespace space, int group)
    {
        _namespace = space;
        _group = group;
        _uplink = Links.NameOf((uint)group);
        _tunnel = $"wg{group:x8}";
        _links = NetworkNamespace.Enter(Handle, () => new Links());
        _netfilter = OpenNetfilter();
        _peers = new(_tunnel, Handle, _links);
        Inode = NetworkNamespace.InodeOf(Handle);
    }

    public ulong Inode { get; }

    private SafeFileHandle Handle => _namespace.Handle;

    /// <summary>That of an earlier launcher, with its rules and links as they are; null if there is none.</summary>
    /// <param name="group">The interface group of the launcher's links on the machine.</param>
    public static Router? Adopt(string folder, int group) =>
        RouterNamespace.Adopt(folder) is { } space ? new(space, group) : null;

    /// <summary>A new one, which refuses everything.</summary>
    /// <exception cref="IOException">The machine refuses.</exception>
    public static Router Create(string folder, int group)
    {
        var router = new Router(RouterNamespace.Create(folder), group) { _seen = [], _side = RuleSide.B };
        try
        {
            // That of a lost router may remain.
            router.RemoveUplink();
            router.Apply(new(), new([], [], []));
            NetworkNamespace.Enter(router.Handle, () =>
            {
                foreach (var (name, value) in Settings)
                    Cgroup.TryWrite($"/proc/sys/net/{name}", value);
            });
            router._links.Raise("lo");
            router._links.Assign("lo", Ipv4.Parse(NetworkLayout.Router));
            // Now, so that a call waits for a gateway that is still starting.
            router.OpenGatewayListener();
            router._namespace.Hold();
            return router;
        }
        catch
        {
            router.Dispose();
            throw;
        }
    }

    /// <summary>Gives a network its link, and the machine a route to it. Returns false if the address has a link.</summary>
    public bool TryAttach(uint address, SafeFileHandle network)
    {
        using var machine = new Links();
        // First, so that a failure leaves no link.
        ConnectUplink(machine);
        machine.RouteInwards(_uplink, InstanceRange.BlockOf(address), Ipv4.Parse(NetworkLayout.Router));
        if (!_links.TryCreatePair(Links.NameOf(address), RouterRules.Instances, NetworkLayout.Interface, network))
            return false;
        _links.RouteInwards(Links.NameOf(address), new(address, 32), address);
        return true;
    }

    /// <summary>Removes the links of all addresses but these.</summary>
    public void KeepOnly(IEnumerable<uint> addresses)
    {
        foreach (var name in _links.List(RouterRules.Instances).Except(addresses.Select(Links.NameOf)))
            _links.Delete(name);
    }

    public void RemoveUplink()
    {
        using var machine = new Links();
        machine.Delete(_uplink);
    }

    /// <summary>Makes the firewall say this. It does nothing if it does.</summary>
    /// <exception cref="IOException">The machine refuses.</exception>
    public void Apply(RouterPlan plan, OutsideAccess outside)
    {
        if (_applied is { } known && ReferenceEquals(plan, known.Plan) && outside.SaysTheSameAs(known.Outside))
            return;
        var script = new RouterRules(plan, _tunnel).Script(outside);
        if (script != _applied?.Script)
            NetworkNamespace.Enter(Handle, () => SwitchTo(script));
        _applied = (plan, outside, script);
    }

    /// <inheritdoc cref="LinkDriver.Apply"/>
    public void KeepLinks(RouterPlan plan) => _peers.Apply(plan);

    /// <inheritdoc cref="LinkDriver.EnlargeBuffers"/>
    public void EnlargeBuffers() => _peers.EnlargeBuffers();

    /// <inheritdoc cref="RouterNamespace.Hold"/>
    public void Hold() => _namespace.Hold();

    /// <summary>A handle of its namespace, which the caller owns.</summary>
    public SafeFileHandle Open() => Libc.Open($"/proc/self/fd/{Handle.Number()}", Libc.ReadOnly);

    /// <summary>A socket for its <see cref="TrackedFlow"/>s.</summary>
    public Netlink OpenNetfilter() => NetworkNamespace.Enter(Handle, () => new Netlink(Netlink.Netfilter));

    /// <summary>Where the names of proxied services lead. The launcher keeps it too, so connections wait while a gateway restarts.</summary>
    /// <exception cref="SocketException">A gateway still has that of an earlier launcher.</exception>
    public SafeSocketHandle OpenGatewayListener() =>
        (_gatewayListener ??= NetworkNamespace.Enter(Handle, Listen)).SafeHandle;

    public RouterReport TakeReport()
    {
        var report = new RouterReport();
        _peers.AddTo(report);
        var seen = Nft.ReadCounters(_netfilter, RouterRules.Table, RouterRules.SeenSet);
        // What an earlier launcher has reported is not counted again.
        foreach (var (pair, total) in _seen is null ? [] : seen)
        {
            var before = _seen!.GetValueOrDefault(pair);
            // A lower count has begun anew.
            var count = total >= before ? total - before : total;
            if (count > 0)
                report.Seen.Add(
                    new SeenCalls
                    {
                        Caller = (uint)(pair >> 32),
                        Target = (uint)pair,
                        Count = count,
                    }
                );
        }
        _seen = seen;
        AddDrops(report, RouterLimits.Tracking, TrackedFlow.CountDrops(_netfilter));
        AddDrops(report, RouterLimits.LinkQueue, _peers.Drops);
        return report;
    }

    /// <summary>Removes it with its links.</summary>
    public void Dispose()
    {
        RemoveUplink();
        _peers.Dispose();
        _gatewayListener?.Dispose();
        _netfilter.Dispose();
        _links.Dispose();
        _namespace.Dispose();
    }

    private static Socket Listen()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Parse(NetworkLayout.Router), NetworkLayout.GatewayPort));
            socket.Listen(Backlog);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private void SwitchTo(string script)
    {
        var side = (_side ?? RuleSide.FindInUse(Nft.List("chain", "ip", RouterRules.Table, "input") ?? "")).Other;
        // If nft is killed, nobody knows whether it has committed.
        _side = null;
        Nft.Apply(side.Place(script));
        _side = side;
    }

    private void AddDrops(RouterReport report, string limit, ulong total)
    {
        if (_drops.TryGetValue(limit, out var before) && total > before)
            report.Drops[limit] = total - before;
        _drops[limit] = total;
    }

    // Every step may be repeated, because a launcher may have died between two of them.
    private void ConnectUplink(Links machine)
    {
        machine.TryCreatePair(_uplink, _group, RouterRules.Uplink, Handle);
        // The firewall's rules are for IPv4, so the link carries nothing else.
        Cgroup.TryWrite($"/proc/sys/net/ipv6/conf/{_uplink}/disable_ipv6", "1");
        Forwarding.Set(_uplink, "forwarding", true);
        Forwarding.Set(_uplink, "route_localnet", true);
        machine.Assign(_uplink, Ipv4.Parse(NetworkLayout.Node), isHidden: true);
        _links.RouteOutwards(RouterRules.Uplink);
    }
}
