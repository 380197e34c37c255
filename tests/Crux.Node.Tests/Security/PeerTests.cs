using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Crux.Listening;
using Crux.Listening.Tests;
using Crux.Node.Confab;
using Crux.Node.Security;
using Crux.Protos;
using Crux.Services;
using Crux.Services.Operator;
using Crux.System.Load;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Crux.Node.Tests.Security;

public sealed class PeerTests : IAsyncDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly LoopbackFlock _flock = new();
    private readonly List<IDisposable> _owned = [];

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Nodes_of_one_flock_call_each_other_and_a_stranger_is_refused_in_the_handshake()
    {
        var nodes = await _flock.StartAsync(2);
        var leader = nodes.Single(node => node.Id == nodes[0].View.Current.Leader);
        var other = nodes.Single(node => node != leader);
        // The other node's own files: its key is in the view.
        Assert.Equal(StatusCode.OK, await Call(NodeIdentity.Load(_flock.Directory[$"s{(other == nodes[0] ? 1 : 2)}"]), leader.View.Current.Find(leader.Id)!));
        var stranger = Identity("stranger");
        // A client of TLS 1.3 is through with the handshake before the server refuses it: the connection breaks under its first words, or under its call.
        Assert.True(await Call(stranger, leader.View.Current.Find(leader.Id)!) is StatusCode.Unavailable or StatusCode.Internal);
        Assert.False(await Speaks(leader.Address, stranger));
    }

    [Fact]
    public async Task A_caller_insists_on_the_very_node_that_it_means()
    {
        var (server, caller, meant) = (Identity("server"), Identity("caller"), Identity("meant"));
        var view = new FixedView(server.Id, MemberOf(server, 1), MemberOf(caller, 2), MemberOf(meant, 1));
        await using var host = await Serve(server, view);
        // It got through, to a host that serves nothing.
        Assert.Equal(StatusCode.Unimplemented, await Call(caller, MemberOf(server, 1)));
        // Both are members; the one that answers is not the one that was asked.
        Assert.Equal(StatusCode.Internal, await Call(caller, MemberOf(meant, 1)));
    }

    [Fact]
    public async Task A_connection_is_cut_as_soon_as_its_node_leaves_the_view()
    {
        var (server, caller) = (Identity("server"), Identity("caller"));
        var view = new FixedView(server.Id, MemberOf(server, 1), MemberOf(caller, 2));
        var connections = new PeerConnections(view);
        await using var host = await Serve(server, view, connections);
        await using var stream = await Connect(_flock.AddressOf(1), caller);
        Assert.True(await stream.ReadAsync(new byte[64], Cancel) > 0);
        await Eventually.True(() => connections.Count == 1, "the connection to be known");

        view.Become(MemberOf(server, 1));
        connections.Keep(view.Current);
        Assert.False(await IsOpen(stream));
        Assert.False(await Speaks(_flock.AddressOf(1), caller));
    }

    [Theory]
    [InlineData("0.1.0", false)]
    [InlineData("0.2.0+fulcrum_9", false)]
    [InlineData("0.3.0", true)]
    [InlineData("1.0.0", true)]
    public async Task A_node_that_is_too_old_is_neither_answered_nor_called(string release, bool isAccepted)
    {
        var (server, caller) = (Identity("server"), Identity("caller"));
        var view = new FixedView(server.Id, MemberOf(server, 1), MemberOf(caller, 2) with { Version = release });
        await using var host = await Serve(server, view);

        Assert.Equal(isAccepted, await Speaks(_flock.AddressOf(1), caller));

        view.Become(MemberOf(server, 1), MemberOf(caller, 2));
        Assert.Equal(isAccepted, await Call(caller, MemberOf(server, 1) with { Version = release }) == StatusCode.Unimplemented);
    }

    [Fact]
    public async Task A_call_fails_as_soon_as_its_node_leaves_the_view()
    {
        var (server, caller) = (Identity("server"), Identity("caller"));
        // Listens and never answers: a node that has gone silent.
        using var silent = new TcpListener(_flock.AddressOf(1).ToEndPoint());
        silent.Start();
        var view = new FixedView(caller.Id, MemberOf(server, 1), MemberOf(caller, 2));
        using var channels = new PeerChannels(new PeerTls(caller, view, new OperatorBoard(default)), _flock.AddressOf(2), Nobody, KernelNetwork.Instance);
        using var call = new Protos.Steward.StewardClient(channels.Connect(MemberOf(server, 1))).Attend(cancellationToken: Cancel);
        var answer = call.ResponseStream.MoveNext(Cancel);
        using var accepted = await silent.AcceptSocketAsync(Cancel);

        view.Become(MemberOf(caller, 2));
        channels.Keep(view.Current);
        var failed = await Assert.ThrowsAsync<RpcException>(() => answer);
        Assert.Contains(failed.StatusCode, (StatusCode[])[StatusCode.Unavailable, StatusCode.Cancelled]);
    }

    /// <summary>Both gave up after 2 s, and a leader with more than 2 s of handshakes to do finished none, ever.</summary>
    [Fact]
    public async Task A_caller_that_stands_in_line_outwaits_a_later_one_for_whom_there_is_no_room()
    {
        var (server, caller) = (Identity("server"), Identity("caller"));
        using var busy = new TcpListener(_flock.AddressOf(1).ToEndPoint());
        // The kernel keeps one more than it is told.
        busy.Start(backlog: 0);
        var first = Call(caller, MemberOf(server, 1));
        await Eventually.True(busy.Pending, "the first to stand in line");

        Assert.Equal(StatusCode.Unavailable, await Call(caller, MemberOf(server, 1)));

        await using (var tls = new SslStream(new NetworkStream(await busy.AcceptSocketAsync(Cancel), ownsSocket: true)))
        {
            await tls.AuthenticateAsServerAsync(PinnedCertificate.ServerOptions(server.Certificate, _ => true), Cancel);
            Assert.True(tls.IsMutuallyAuthenticated);
        }
        await first;
    }

    [Fact]
    public void The_leader_s_channel_is_not_closed_for_others_however_long_ago_it_was_asked_for()
    {
        var (caller, leader) = (Identity("caller"), MemberOf(Identity("leader"), 1));
        var view = new FixedView(caller.Id, leader, MemberOf(caller, 2));
        using var channels = new PeerChannels(new PeerTls(caller, view, new OperatorBoard(default)), _flock.AddressOf(2), Nobody, KernelNetwork.Instance);
        var first = channels.Connect(leader);
        channels.Keep(view.Current with { Leader = leader.Id });
        for (ulong other = 1; other <= PeerChannels.MaxChannels; other++)
            channels.Connect(leader with { Id = new NodeId(other, 0) });
        Assert.Same(first, channels.Connect(leader));
    }

    [Fact]
    public void A_node_has_its_share_of_the_connections_and_no_more()
    {
        var (one, other) = (MemberOf(Identity("one"), 1), MemberOf(Identity("other"), 2));
        var connections = new PeerConnections(new FixedView(one.Id, one, other));
        for (var i = 0; i < PeerConnections.MaxOfOne; i++)
            Assert.True(connections.TryAdd(one.Id, new DefaultConnectionContext()));
        Assert.False(connections.TryAdd(one.Id, new DefaultConnectionContext()));
        Assert.True(connections.TryAdd(other.Id, new DefaultConnectionContext()));
    }

    [Fact]
    public void One_channel_serves_a_node_until_its_next_incarnation_and_their_number_is_bounded()
    {
        var caller = Identity("caller");
        using var channels = new PeerChannels(new PeerTls(caller, new FixedView(caller.Id), new OperatorBoard(default)), _flock.AddressOf(2), Nobody, KernelNetwork.Instance);
        var member = MemberOf(Identity("server"), 1);
        var first = channels.Connect(member);
        Assert.Same(first, channels.Connect(member));
        var second = channels.Connect(member with { Incarnation = 2 });
        Assert.NotSame(first, second);
        for (ulong other = 1; other < PeerChannels.MaxChannels; other++)
            channels.Connect(member with { Id = new NodeId(other, 0) });
        Assert.Same(second, channels.Connect(member with { Incarnation = 2 }));
        channels.Connect(member with { Id = new NodeId(0, 1) });
        channels.Connect(member with { Id = new NodeId(0, 2) });
        Assert.Equal(PeerChannels.MaxChannels, channels.Count);
    }

    [Fact]
    public async Task Who_is_a_member_whose_key_has_not_come_waits_at_the_door_until_it_has()
    {
        var (server, caller) = (Identity("server"), Identity("caller"));
        var view = new FixedView(server.Id, MemberOf(server, 1)) { Unnamed = 1 };
        var sought = new List<NetAddress>();
        await using var host = await Serve(server, view, seek: hosts =>
        {
            sought.AddRange(hosts);
            view.Become(MemberOf(server, 1), MemberOf(caller, 5));
            return Task.FromResult(1);
        });
        Assert.Equal(StatusCode.Unimplemented, await Call(caller, MemberOf(server, 1)));
        Assert.Equal(_flock.AddressOf(5).WithPort(0), Assert.Single(sought));
    }

    [Fact]
    public async Task Who_comes_from_an_address_of_no_member_waits_for_nothing()
    {
        var (server, caller) = (Identity("server"), Identity("caller"));
        var view = new FixedView(server.Id, MemberOf(server, 1)) { Unnamed = 1 };
        await using var host = await Serve(server, view, seek: _ => Task.FromResult(0));
        Assert.NotEqual(StatusCode.Unimplemented, await Call(caller, MemberOf(server, 1)));
    }

    [Fact]
    public async Task A_member_that_asks_for_more_than_it_may_have_and_vanishes_leaves_nothing_behind()
    {
        var (server, caller) = (Identity("server"), Identity("caller"));
        var view = new FixedView(server.Id, MemberOf(server, 1), MemberOf(caller, 2));
        var connections = new PeerConnections(view);
        await using var host = await Serve(server, view, connections);
        var frames = new HostileFrames(new HostileDoor(_flock.AddressOf(1).ToEndPoint()), caller.Certificate, "/crux.v1.Steward/Attend");

        await frames.RunAsync(30_000, new CpuPace(0), Cancel);

        Assert.True(frames.Opened > 0);
        await Eventually.True(() => connections.Count == 0, "the connections to be let go of");
    }

    /// <summary>It was forgotten, and kept its place: a member had hundreds, also after it had left.</summary>
    [Fact]
    public async Task A_connection_that_is_over_and_not_read_is_its_members_until_it_is_cut_with_it()
    {
        var (server, caller) = (Identity("server"), Identity("caller"));
        var view = new FixedView(server.Id, MemberOf(server, 1), MemberOf(caller, 2));
        var connections = new PeerConnections(view);
        var (narrowed, done) = (new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        await using var host = await Serve(server, view, connections, map: routes => routes.MapPost("/narrow", context =>
        {
            // A caller would find out by trying how much the kernel takes.
            context.Features.Get<IConnectionSocketFeature>()!.Socket.SendBufferSize = 1;
            context.Features.Get<IConnectionCompleteFeature>()!.OnCompleted(Tell, done);
            return Tell(narrowed);
        }));
        await using var stream = await Connect(_flock.AddressOf(1), caller, receiveBufferBytes: 4096);
        await stream.WriteAsync(HostileFrames.Calls("/narrow", [], count: 1), Cancel);
        await narrowed.Task.WaitAsync(Patience, Cancel);

        // More answers than the kernel takes, and fewer than the 64 kB at which Kestrel would wait with them.
        await stream.WriteAsync(HostileFrames.PingsAndAnError(1_400), Cancel);
        await done.Task.WaitAsync(Patience, Cancel);
        Assert.Equal(1, connections.Count);

        view.Become(MemberOf(server, 1));
        connections.Keep(view.Current);
        await Eventually.True(() => connections.Count == 0, "its socket to be closed");

        static Task Tell(object news)
        {
            ((TaskCompletionSource)news).SetResult();
            return Task.CompletedTask;
        }
    }

    [Fact]
    public async Task An_address_that_shows_long_chains_is_turned_away_before_its_failures_are_many()
    {
        var (server, caller) = (Identity("server"), Identity("caller"));
        await using var host = await Serve(server, new FixedView(server.Id, MemberOf(server, 1), MemberOf(caller, 2)));

        var shown = await HostileChain.ShowUntilTurnedAwayAsync(new HostileDoor(_flock.AddressOf(1).ToEndPoint()), caller.Certificate, Cancel);

        Assert.InRange(shown, 1, HandshakeRoom.FailureBurst - 1);
    }

    [Fact]
    public async Task Who_waited_at_the_door_while_his_address_was_overdrawn_gets_no_answer_to_his_first_words()
    {
        var (server, caller) = (Identity("server"), Identity("caller"));
        using var spender = new Spender(TimeProvider.System);
        await using var host = await Serve(server, new FixedView(server.Id, MemberOf(server, 1)) { Unnamed = 1 }, guard: spender.Guard, seek: async hosts =>
        {
            await spender.OverdrawAsync(hosts[0]);
            return 0;
        });
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(_flock.AddressOf(1).ToEndPoint(), Cancel);
        await using var tls = new SslStream(new NetworkStream(socket));

        await Assert.ThrowsAsync<IOException>(() => tls.AuthenticateAsClientAsync(PinnedCertificate.ClientOptions(caller.Certificate, _ => true), Cancel));
    }

    [Fact]
    public async Task Certificates_are_not_looked_at_once_their_address_is_overdrawn()
    {
        var (server, caller) = (Identity("server"), Identity("caller"));
        using var spender = new Spender(TimeProvider.System);
        await using var host = await Serve(server, new FixedView(server.Id, MemberOf(server, 1), MemberOf(caller, 2)), guard: spender.Guard);
        Assert.True(await Speaks(_flock.AddressOf(1), caller));

        Assert.False(await Speaks(_flock.AddressOf(1), caller, socket => new HaltingStream(socket, () => spender.OverdrawAsync(NetAddress.From((IPEndPoint)socket.LocalEndPoint!)))));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var one in _owned)
            one.Dispose();
        await _flock.DisposeAsync();
    }

    private static void Nobody(IReadOnlyList<NetAddress> hosts, bool everybody)
    {
        // These views hold whoever there is.
    }

    private NodeIdentity Identity(string name)
    {
        var identity = NodeIdentity.Load(_flock.Directory[name]);
        _owned.Add(identity);
        return identity;
    }

    private Member MemberOf(NodeIdentity identity, int number) =>
        new() { Id = identity.Id, Name = identity.Id.Brief, Address = _flock.AddressOf(number), Incarnation = 1 };

    private async Task<PeerHost> Serve(NodeIdentity server, IGroupView view, PeerConnections? connections = null, Func<IReadOnlyList<NetAddress>, Task<int>>? seek = null, Action<IEndpointRouteBuilder>? map = null, HandshakeGuard? guard = null)
    {
        var host = new PeerHost(
            _flock.AddressOf(1), PeerHost.Take(_flock.AddressOf(1)), NodePlaces.Within(null).Peers, new PeerTls(server, view, new OperatorBoard(default)), guard ?? new HandshakeGuard(TimeProvider.System), new PeerDoor(view, seek ?? (_ => Task.FromResult(0))), connections ?? new PeerConnections(view), new OperatorConnections(new OperatorBoard(default), NullLoggerFactory.Instance), NullLoggerFactory.Instance, _ => { }, map ?? (_ => { }));
        await host.StartAsync(Cancel);
        return host;
    }

    private async Task<StatusCode> Call(NodeIdentity caller, Member member)
    {
        using var channels = new PeerChannels(new PeerTls(caller, new FixedView(caller.Id), new OperatorBoard(default)), _flock.AddressOf(5), Nobody, KernelNetwork.Instance);
        using var call = new Protos.Steward.StewardClient(channels.Connect(member)).List(new ListRequest(), cancellationToken: Cancel);
        try
        {
            await call.ResponseStream.MoveNext(Cancel);
            return StatusCode.OK;
        }
        catch (RpcException failed)
        {
            return failed.StatusCode;
        }
    }

    private static async Task<SslStream> Connect(NetAddress address, NodeIdentity caller, Func<Socket, Stream>? wire = null, int? receiveBufferBytes = null)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        if (receiveBufferBytes is { } bytes)
            socket.ReceiveBufferSize = bytes;
        await socket.ConnectAsync(address.ToEndPoint(), Cancel);
        var stream = new SslStream(wire?.Invoke(socket) ?? new NetworkStream(socket, ownsSocket: true));
        await stream.AuthenticateAsClientAsync(PinnedCertificate.ClientOptions(caller.Certificate, _ => true), Cancel);
        // HTTP/2 begins with the client's word: its preface and an empty SETTINGS frame.
        await stream.WriteAsync((byte[])[.. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8, 0, 0, 0, 4, 0, 0, 0, 0, 0], Cancel);
        return stream;
    }

    // In TLS 1.3 the caller has finished before the server has judged it: only a word from the server tells.
    private static async Task<bool> Speaks(NetAddress address, NodeIdentity caller, Func<Socket, Stream>? wire = null)
    {
        try
        {
            await using var stream = await Connect(address, caller, wire);
            return await stream.ReadAsync(new byte[64], Cancel) > 0;
        }
        catch (Exception refused) when (refused is IOException or AuthenticationException)
        {
            return false;
        }
    }

    private static async Task<bool> IsOpen(SslStream stream)
    {
        try
        {
            var buffer = new byte[1024];
            while (await stream.ReadAsync(buffer, Cancel) > 0)
            {
                // What was on its way when the connection was cut.
            }
            return false;
        }
        catch (IOException)
        {
            return false;
        }
    }
}
