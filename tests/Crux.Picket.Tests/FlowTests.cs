using System.Net.Sockets;
using Crux.Contracts.Instances;
using Crux.Launcher.Routing;
using Crux.Linux;
using Crux.Picket.Networks;
using Crux.Picket.Tests.Lab;

namespace Crux.Picket.Tests;

/// <summary>What becomes of open flows when the plan changes, and of a link's MTU.</summary>
public sealed class FlowTests
{
    private readonly LinkedNode _node = new(1);
    private readonly Target _caller,
        _old,
        _next;

    public FlowTests()
    {
        _caller = _node.Start("app1_0", place: 1, Readiness.Active, "db1");
        _old = _node.Start("db1_0", place: 2, Readiness.Stopping);
        _next = _node.Start("db1_1", place: 3);
        _node.Step([_node]);
    }

    private FlowRules Rules => new(_node.Plan);

    [Theory]
    [InlineData(ProtocolType.Tcp, true, false)]
    [InlineData(ProtocolType.Tcp, false, true)]
    [InlineData(ProtocolType.Udp, true, true)]
    [InlineData(ProtocolType.Icmp, true, true)]
    public void Only_an_answered_TCP_connection_stays_with_a_stopping_instance(
        ProtocolType protocol,
        bool isAnswered,
        bool moves
    )
    {
        var flow = FlowTo(_old) with { Protocol = protocol, IsAnswered = isAnswered };

        Assert.True(Rules.Allows(flow));
        Assert.Equal(moves, Rules.ShouldMove(flow));
        Assert.False(Rules.ShouldMove(flow with { Destination = flow.Target }));
        Assert.False(Rules.ShouldMove(FlowTo(_next) with { Protocol = protocol }));
    }

    [Fact]
    public void A_flow_ends_with_its_target_or_its_caller()
    {
        var (toOld, toNext) = (FlowTo(_old), FlowTo(_next));

        _node.Instances.RemoveAll(it => it.Target == _old);
        _node.Step([_node]);
        Assert.Equal([false, true], new[] { toOld, toNext }.Select(Rules.Allows));

        _node.Instances.RemoveAll(it => it.Target == _caller);
        _node.Step([_node]);
        Assert.False(Rules.Allows(toNext));
    }

    [Fact]
    public void A_stop_waits_for_calls_to_the_instance_and_not_for_idle_ones_if_nothing_else_serves()
    {
        var spec = new InstanceSpec { Id = _old.Id };
        var listener = new TcpSocket(NetAddress.V4(0, 80), default, TcpState.Listening, default, []);
        var call = new TcpSocket(
            NetAddress.V4(_old.Address, 80),
            NetAddress.V4(_caller.Address, 40_000),
            TcpState.Established,
            TimeSpan.FromMinutes(1),
            []
        );

        Assert.True(Rules.HasCalls(spec, [listener, call]));
        Assert.False(Rules.HasCalls(spec, [listener, call with { Local = call.Local.WithPort(40_001) }]));
        Assert.False(Rules.HasCalls(spec, [listener, call with { Remote = NetAddress.V4(0x0A4D_0009, 40_000) }]));
        spec.StopFirst = true;
        Assert.False(Rules.HasCalls(spec, [listener, call]));
        Assert.True(Rules.HasCalls(spec, [listener, call with { Idle = TimeSpan.Zero }]));
    }

    [Fact]
    public void A_links_MTU_follows_its_path_but_not_one_lost_probe()
    {
        var probe = new PathProbe(startMs: 0);
        var now = 0L;

        Assert.Equal((PathProbe.SafeMtu, false), (probe.Mtu, probe.IsProved));
        Assert.Equal([1_420, 1_420, 1_420], [Round(passes: 1_420), Round(passes: 1_380), Round(passes: 1_420)]);
        Assert.Equal([1_420, 1_420, 1_420, 1_320], Enumerable.Range(0, 4).Select(_ => Round(passes: 1_330)));
        Assert.Equal(1_370, Round(passes: 1_420, pathMtu: 1_450));
        Assert.Equal(0, probe.SilentMs(now));

        for (var rounds = 0; rounds < 15; rounds++)
            Round(passes: 0);
        Assert.False(probe.IsProved);
        Assert.InRange(probe.SilentMs(now), 14_000, 15_000);

        int Round(int passes, int pathMtu = 1_500)
        {
            while (!probe.IsDue(now))
                now += 100;
            foreach (var size in probe.BeginRound(now, pathMtu).Where(size => size <= passes))
                probe.Hear(size, now);
            return probe.Mtu;
        }
    }

    private TrackedFlow FlowTo(Target target)
    {
        var source = NetAddress.V4(_caller.Address, 40_000);
        var name = NetAddress.V4(_node.Plan.Callers.SelectMany(group => group.Names).Single().Address, 80);
        return new(ProtocolType.Tcp, source, name, NetAddress.V4(target.Address, 80), source, IsAnswered: true);
    }
}
