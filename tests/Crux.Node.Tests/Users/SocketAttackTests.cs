using System.Net.Sockets;
using Crux.Node.Users;
using Crux.Protos;
using Crux.System.Load;
using Grpc.Core;
using static Crux.Node.Tests.Users.SharedSocket;

namespace Crux.Node.Tests.Users;

/// <summary>A process that may open the socket and means no good.</summary>
public sealed class SocketAttackTests
{
    private const int Frames = 5_000;
    private const int Waves = 4;

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_user_that_opens_all_the_streams_it_can_has_its_share_and_others_are_answered()
    {
        await using var node = await SharedSocket.StartAsync();
        var streams = new List<AsyncServerStreamingCall<WatchKeysReply>>();
        using var one = await node.OpenAsync(Wild);
        using var two = await node.OpenAsync(Wild);
        using var three = await node.OpenAsync(Wild);
        foreach (var line in (ChannelBase[])[one, two])
        {
            for (var i = 0; i < LocalHost.MaxStreamsPerConnection; i++)
                streams.Add(new Reeve.ReeveClient(line).WatchKeys(new WatchKeysRequest(), cancellationToken: Cancelled));
        }
        foreach (var stream in streams)
            Assert.True(await stream.ResponseStream.MoveNext(Cancelled));

        var refused = await Assert.ThrowsAsync<RpcException>(() => FindAsync(three));
        Assert.Equal(StatusCode.ResourceExhausted, refused.StatusCode);
        using var root = await node.OpenAsync(Root);
        using var other = await node.OpenAsync(Other);
        await FindAsync(root);
        await FindAsync(other);
        streams.ForEach(stream => stream.Dispose());
        await Eventually.True(() => FindAsync(three).ContinueWith(call => call.IsCompletedSuccessfully, TaskScheduler.Default).GetAwaiter().GetResult(), "its streams have ended, so it may call again");
    }

    [Fact]
    public async Task A_user_that_opens_all_the_connections_it_can_has_its_share_and_others_are_let_in()
    {
        await using var node = await SharedSocket.StartAsync();
        var idle = new List<Socket>();
        node.Next = Wild;
        for (var i = 0; i < UserGate.MaxConnections + 8; i++)
        {
            var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            // Blocking: the kernel keeps some hundred that wait, and another one waits its turn.
            socket.Connect(new UnixDomainSocketEndPoint(node.Path));
            idle.Add(socket);
        }
        // Those beyond its share are closed.
        await Eventually.True(() => idle.Count(socket => socket.Poll(0, SelectMode.SelectRead) && socket.Available == 0) == 8, "8 were too many");

        using var root = await node.OpenAsync(Root);
        using var other = await node.OpenAsync(Other);
        await FindAsync(root);
        await FindAsync(other);
        idle.ForEach(socket => socket.Dispose());
    }

    [Fact]
    public async Task Many_users_together_leave_room_for_root()
    {
        await using var node = await SharedSocket.StartAsync(places: 8);
        var lines = new List<IDisposable>();
        for (var user = Wild; user < Wild + 7; user++)
            lines.Add(await node.OpenAsync(user));

        await Assert.ThrowsAsync<RpcException>(() => node.OpenAsync(Wild + 7));
        using var root = await node.OpenAsync(Root);
        lines.ForEach(line => line.Dispose());
    }

    [Fact]
    public async Task Frames_of_every_bad_kind_end_their_connection_or_nothing_and_root_is_answered_beside_them()
    {
        await using var node = await SharedSocket.StartAsync();
        using var root = await node.OpenAsync(Root);
        node.Next = Wild;
        var frames = new HostileFrames(node.GreetAsync, "/crux.v1.Reeve/Find");
        // A call begins beside each wave of frames, however quickly the wave is over.
        for (var wave = 0; wave < Waves; wave++)
        {
            var attack = frames.RunAsync(frames.Sent + Frames, new CpuPace(0), Cancelled);
            do
                await FindAsync(root);
            while (!attack.IsCompleted);
            await attack;
        }

        await FindAsync(root);
        Assert.True(frames.Sent >= Waves * Frames, $"{frames.Sent} frames");
    }
}
