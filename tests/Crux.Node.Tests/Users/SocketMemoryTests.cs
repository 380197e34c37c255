using System.Net;
using System.Net.Sockets;
using Crux.Listening;
using Crux.Node.Users;
using Crux.Protos;
using Crux.Services;
using Crux.System.Load;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Time.Testing;
using static Crux.Node.Tests.Users.SharedSocket;

namespace Crux.Node.Tests.Users;

/// <summary>What one user of the socket can make the node keep: by what it sends, and by what it does not read.</summary>
public sealed class SocketMemoryTests
{
    /// <summary>Room for what protobuf puts around a text.</summary>
    private const int FramingBytes = 64;

    private const int LargeBytes = LocalHosting.MaxMessageBytes - FramingBytes;
    private const int Unread = 32;
    private const int FullConnections = KeptStreams.MaxOfUser / (LocalHost.MaxStreamsPerConnection - KeptStreams.Free);

    /// <summary>A message of two bytes: a selector that is empty.</summary>
    private static readonly byte[] Question = [0, 0, 0, 0, 2, 0x0a, 0];

    private static readonly FindReply Large = new() { Note = new string('x', (MeteredAnswers.MaxHeldBytes / Unread) - FramingBytes) };

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_large_request_waits_for_the_one_before_and_neither_small_ones_nor_other_users_do()
    {
        await using var node = await SharedSocket.StartAsync();
        using var wild = await node.OpenAsync(Wild);
        using var other = await node.OpenAsync(Other);
        using var first = Meet(wild, 'a', LargeBytes);
        await Eventually.True(() => node.Reeve.Met.Contains('a'), "the first is read");

        using var second = Meet(wild, 'b', LargeBytes);
        using var small = Meet(wild, 'c', 100);
        using var others = Meet(other, 'd', LargeBytes);
        await Eventually.True(() => node.Reeve.Met.Contains('c') && node.Reeve.Met.Contains('d'), "these need not wait");
        await FindAsync(wild);
        Assert.DoesNotContain('b', node.Reeve.Met);

        first.Dispose();
        await Eventually.True(() => node.Reeve.Met.Contains('b'), "there is room for the second");
    }

    [Fact]
    public async Task Requests_that_wait_and_fill_their_connection_are_refused_in_the_end_and_it_serves_again()
    {
        await using var node = await SharedSocket.StartAsync();
        using var line = await node.OpenAsync(Wild);
        using var first = Meet(line, 'a', LargeBytes);
        await Eventually.True(() => node.Reeve.Met.Contains('a'), "the first is read");
        var waiting = Enumerable.Range(0, 5).Select(_ => Meet(line, 'b', LargeBytes).ResponseAsync).ToList();

        await Eventually.True(
            () =>
            {
                node.Time.Advance(MeteredRequest.Patience);
                return waiting.All(call => call.IsCompleted);
            },
            "none waits for good");

        foreach (var call in waiting)
            Assert.Contains("again later", (await Assert.ThrowsAsync<RpcException>(() => call)).Status.Detail, StringComparison.Ordinal);
        await FindAsync(line);
    }

    [Fact]
    public async Task A_user_has_few_calls_of_an_operator_at_once_and_its_services_are_answered_beside_them()
    {
        await using var node = await SharedSocket.StartAsync();
        using var line = await node.OpenAsync(Wild);
        var client = new Protos.Operator.OperatorClient(line);
        for (var i = 0; i < UserGate.MaxOperatorCalls; i++)
            Assert.True(await client.WatchEvents(new(), cancellationToken: Cancelled).ResponseStream.MoveNext(Cancelled));

        var refusal = await Assert.ThrowsAsync<RpcException>(() => client.WatchEvents(new(), cancellationToken: Cancelled).ResponseStream.MoveNext(Cancelled));

        Assert.Equal(StatusCode.ResourceExhausted, refusal.StatusCode);
        await FindAsync(line);
    }

    [Fact]
    public async Task A_beat_that_was_answered_counts_no_more_though_its_stream_stays()
    {
        await using var node = await SharedSocket.StartAsync();
        using var line = await node.OpenAsync(Wild);
        var client = new Heartbeater.HeartbeaterClient(line);
        using var one = client.Beat(deadline: DateTime.UtcNow.AddSeconds(30), cancellationToken: Cancelled);
        using var two = client.Beat(deadline: DateTime.UtcNow.AddSeconds(30), cancellationToken: Cancelled);
        var beat = new BeatRequest { Points = { new Point { Reason = new string('x', LargeBytes) } } };

        foreach (var stream in new[] { one, two, one, one })
        {
            await stream.RequestStream.WriteAsync(beat, Cancelled);
            Assert.True(await stream.ResponseStream.MoveNext(Cancelled));
        }
    }

    [Fact]
    public async Task A_request_that_is_larger_than_any_beat_is_for_root_alone()
    {
        await using var node = await SharedSocket.StartAsync();
        using var wild = await node.OpenAsync(Wild);
        using var root = await node.OpenAsync(Root);

        using var refused = Meet(wild, 'a', LocalHosting.MaxMessageBytes);
        var refusal = await Assert.ThrowsAsync<RpcException>(() => refused.ResponseAsync);
        Assert.Equal(StatusCode.ResourceExhausted, refusal.StatusCode);
        Assert.Contains("send it as root", refusal.Status.Detail, StringComparison.Ordinal);
        using var taken = Meet(root, 'b', LocalHosting.MaxMessageBytes);
        await Eventually.True(() => node.Reeve.Met.Contains('b'), "root is not counted");
    }

    [Fact]
    public async Task A_request_that_is_packed_is_not_unpacked()
    {
        await using var node = await SharedSocket.StartAsync();
        using var line = await node.OpenAsync(Wild);
        var packed = new Metadata { { "grpc-internal-encoding-request", "gzip" } };

        var refusal = await Assert.ThrowsAsync<RpcException>(() => new Reeve.ReeveClient(line).FindAsync(new FindRequest { Explain = true }, packed, cancellationToken: Cancelled).ResponseAsync);

        Assert.Equal(StatusCode.Unimplemented, refusal.StatusCode);
    }

    [Theory]
    [InlineData("Find", true)]
    [InlineData("Find", false)]
    [InlineData("Watch", true)]
    [InlineData("Watch", false)]
    public async Task A_user_that_reads_no_answers_has_its_share_and_gets_more_when_it_reads_one_or_gives_it_up(string method, bool reads)
    {
        await using var node = await SharedSocket.StartAsync();
        node.Reeve.Answer = Large;
        using var wild = await node.OpenAsync(Wild);
        using var other = await node.OpenAsync(Other);
        node.Next = Wild;
        using var idle = new HttpClient(new SocketsHttpHandler { ConnectCallback = async (_, cancelled) => await node.ConnectAsync(cancelled) });
        var unread = new List<HttpResponseMessage>();
        for (var i = 0; i < Unread; i++)
            unread.Add(await AskAsync(idle, method));
        Assert.All(unread, answer => Assert.False(answer.Headers.Contains("grpc-status")));

        Assert.False(await IsAnsweredAsync(wild));
        Assert.True(await IsAnsweredAsync(other));
        await FindAsync(wild);

        if (reads)
            await unread[0].Content.CopyToAsync(Stream.Null, Cancelled);
        unread[0].Dispose();
        await Eventually.True(() => IsAnsweredAsync(wild), "one is gone");
        unread.ForEach(answer => answer.Dispose());
    }

    [Fact]
    public async Task Answers_to_calls_that_were_given_up_count_while_they_lie_behind_a_full_socket()
    {
        await using var node = await SharedSocket.StartAsync();
        node.Reeve.Answer = Large;
        using var wild = await node.OpenAsync(Wild);
        await using var idle = (await node.GreetAsync(Cancelled))!;
        await idle.WriteAsync(HostileFrames.Calls("/crux.v1.Reeve/Watch", Question, Unread), Cancelled);
        await Eventually.True(() => node.Reeve.Watches.Count == Unread, "all are answered");
        await Eventually.True(() => ((NetworkStream)idle).Socket.Available > 64 * 1024, "the socket fills");

        await idle.WriteAsync(HostileFrames.Resets(Unread), Cancelled);
        await Eventually.True(() => node.Reeve.Watches.All(left => left.IsCancellationRequested), "all are given up");
        Assert.False(await IsAnsweredAsync(wild));

        idle.Close();
        await Eventually.True(() => IsAnsweredAsync(wild), "they went with their connection");
    }

    [Fact]
    public async Task A_user_that_lets_no_small_answer_leave_loses_the_connection_that_is_beyond_its_share_of_streams()
    {
        await using var node = await SharedSocket.StartAsync();
        using var wild = await node.OpenAsync(Wild);
        var idle = new List<Stream>();
        for (var i = 0; i < FullConnections; i++)
            idle.Add(Assert.IsAssignableFrom<Stream>(await HoldStreamsAsync(node)));
        node.Time.Advance(30 * KeptStreams.LookPeriod);

        Assert.Null(await HoldStreamsAsync(node));
        await FindAsync(wild);
        node.Next = Other;
        idle.Add(Assert.IsAssignableFrom<Stream>(await HoldStreamsAsync(node)));

        node.Next = Wild;
        await idle[0].WriteAsync(HostileFrames.Resets(LocalHost.MaxStreamsPerConnection), Cancelled);
        await Eventually.True(
            async () =>
            {
                node.Time.Advance(KeptStreams.LookPeriod);
                await using var next = await HoldStreamsAsync(node);
                return next is not null;
            },
            "those that were given up are gone");
        idle.ForEach(stream => stream.Dispose());
    }

    [Fact]
    public async Task A_user_that_reads_its_answers_makes_more_calls_than_it_has_streams_in_no_time()
    {
        await using var node = await SharedSocket.StartAsync();
        var lines = new List<GrpcChannel>();
        for (var i = 0; i <= FullConnections; i++)
            lines.Add(await node.OpenAsync(Wild));

        await Task.WhenAll(lines.Select(async line =>
        {
            for (var i = 0; i < LocalHost.MaxStreamsPerConnection; i++)
                await FindAsync(line);
        }));

        Assert.Equal(lines.Count, node.Connections);
        lines.ForEach(line => line.Dispose());
    }

    [Fact]
    public async Task A_connection_that_Kestrel_is_done_with_is_closed_though_its_last_words_are_not_read()
    {
        var time = new FakeTimeProvider();
        var gate = new UserGate(places: 8, _ => Wild, time);
        await using var connection = new Unheard();

        var serving = gate.LetInAsync(connection, _ => Task.CompletedTask);
        Assert.False(connection.IsAborted);
        time.Advance(ClosedConnection.EndLimit);
        await serving;

        Assert.True(connection.IsAborted);
    }

    /// <summary>A connection with all the calls that it may have, answered and not let out; null where the node closed it.</summary>
    private static async Task<Stream?> HoldStreamsAsync(SharedSocket node)
    {
        var stream = (await node.GreetAsync(Cancelled))!;
        var (frames, buffer, heads) = (new FrameScanner(prefaceBytes: 0), new byte[4096], 0);
        try
        {
            await stream.WriteAsync(HostileFrames.Calls("/crux.v1.Reeve/Find", Question, LocalHost.MaxStreamsPerConnection, takesAnswers: false), Cancelled);
            while (await stream.ReadAsync(buffer, Cancelled) is > 0 and var read)
            {
                for (ReadOnlySpan<byte> bytes = buffer.AsSpan(0, read); frames.TryNext(ref bytes, out var frame);)
                    heads += frame.Type == FrameHead.Headers ? 1 : 0;
                if (heads == LocalHost.MaxStreamsPerConnection)
                    return stream;
            }
        }
        catch (IOException)
        {
            // Closed while it still wrote.
        }
        await stream.DisposeAsync();
        return null;
    }

    private static AsyncUnaryCall<MeetReply> Meet(ChannelBase line, char letter, int bytes) =>
        new Reeve.ReeveClient(line).MeetAsync(new MeetRequest { Address = new string(letter, bytes) }, cancellationToken: Cancelled);

    // Returns with the head of the answer: gRPC's own client would read on.
    private static async Task<HttpResponseMessage> AskAsync(HttpClient client, string method)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, $"http://reeve/crux.v1.Reeve/{method}")
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent(Question) { Headers = { ContentType = new("application/grpc") } },
        };
        return await client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Cancelled);
    }

    private static async Task<bool> IsAnsweredAsync(ChannelBase line)
    {
        try
        {
            await new Reeve.ReeveClient(line).FindAsync(new FindRequest { Selector = new() }, cancellationToken: Cancelled);
            return true;
        }
        catch (RpcException refusal) when (refusal.Status.Detail.Contains("answers to read", StringComparison.Ordinal))
        {
            return false;
        }
    }

    private sealed class Unheard : DefaultConnectionContext
    {
        public Unheard() => Transport = new Wire();

        public bool IsAborted { get; private set; }

        public override void Abort(ConnectionAbortedException abortReason) => IsAborted = true;
    }
}
