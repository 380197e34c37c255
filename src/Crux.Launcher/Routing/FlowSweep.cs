using System.Net.Sockets;
using Crux.Launcher.Networks;
using Crux.Linux;

namespace Crux.Launcher.Routing;

/// <summary>Ends the flows that a new plan no longer allows, and lets others choose their target again.</summary>
internal static class FlowSweep
{
    /// <summary>In any other state the peer has closed, and the program may still have its last bytes to read.</summary>
    private static readonly TcpState[] Waiting =
    [
        TcpState.Established,
        TcpState.SynSent,
        TcpState.FinWait1,
        TcpState.FinWait2,
    ];

    /// <param name="router">For the router's tracked flows.</param>
    /// <param name="isCurrent">Whether <paramref name="rules"/> are still those in force.</param>
    /// <exception cref="IOException">The kernel refuses.</exception>
    public static void Run(Netlink router, FlowRules rules, IEnumerable<PrivateNetwork> networks, Func<bool> isCurrent)
    {
        var flows = TrackedFlow.List(router, RouterRules.Mark);
        // A newer plan may have allowed some of these. It gets a sweep of its own.
        if (!isCurrent())
            return;
        var byVerdict = flows.ToLookup(rules.Allows);
        // A caller that has had no answer repeats its first packet, which then goes to another instance or is refused.
        var ends = byVerdict[false]
            .Where(flow => flow is { Protocol: ProtocolType.Tcp, IsAnswered: true })
            .SelectMany(flow =>
                new End[] { new(flow.Source, flow.Destination, flow), new(flow.Target, flow.SeenSource, flow) }
            )
            .ToLookup(end => end.Local.V4Bits);
        foreach (var network in networks.Where(network => ends.Contains(Ipv4.Of(network.Address))))
            Abort(router, network, ends[Ipv4.Of(network.Address)]);
        // Last, because the reset of an aborted socket reaches a peer on another node only while its flow is tracked.
        foreach (var flow in byVerdict[false])
            flow.Forget(router);
        Move(router, rules, [.. byVerdict[true].Where(rules.ShouldMove)]);
    }

    // A connection may have been answered since it was listed, and would break. So its handshake is held, and it is judged again.
    private static void Move(Netlink router, FlowRules rules, List<TrackedFlow> flows)
    {
        const byte Held = RouterRules.Mark | RouterRules.Held;
        flows.ForEach(flow => flow.SetMark(router, Held));
        foreach (var flow in flows.Count > 0 ? TrackedFlow.List(router, Held) : [])
        {
            if (rules.ShouldMove(flow))
                flow.Forget(router);
            else
                flow.SetMark(router, RouterRules.Mark);
        }
    }

    // Otherwise a program that only reads would never learn of it.
    private static void Abort(Netlink router, PrivateNetwork network, IEnumerable<End> ends)
    {
        var flows = ends.ToLookup(end => (end.Local, end.Remote), end => end.Flow);
        using var kernel = network.TryOpenDiagnostics();
        foreach (var socket in kernel is null ? [] : TcpSocket.List(kernel, Waiting))
        {
            // Closed connections are listed too, and since then their port may have been used for a call to another instance.
            if (flows[(socket.Local, socket.Remote)].Any(flow => flow.IsTracked(router)))
                socket.Abort(kernel!);
        }
    }

    /// <summary>A flow as one of its two sockets sees it.</summary>
    private sealed record End(NetAddress Local, NetAddress Remote, TrackedFlow Flow);
}
