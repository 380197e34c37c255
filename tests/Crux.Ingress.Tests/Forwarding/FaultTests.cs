using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Crux.Ingress.Forwarding;

namespace Crux.Ingress.Tests.Forwarding;

/// <summary>A fault of one service or one client stays theirs.</summary>
public sealed class FaultTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("near")]
    [InlineData("far")]
    public async Task A_client_that_gives_up_frees_the_connection_to_a_server_that_never_answers(string place)
    {
        using var hung = new HungServer();
        await using var site = await TestSite.StartAsync(new() { ["hung"] = hung.Port });

        var clients = await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => site.SendAsync(Get($"hung.{place}"))));
        await TestSite.UntilAsync(() => hung.Asked == 10);
        Array.ForEach(clients, client => client.Dispose());

        await TestSite.UntilAsync(() => hung.Open == 0);
        Assert.Equal((0, 0), await site.CountAsync($"hung{place}1", requests: 10));
        Assert.Equal(Enumerable.Repeat(499, 10), await site.ReadLogAsync(10));
    }

    [Fact]
    public async Task An_upload_that_the_server_never_reads_times_out_and_frees_its_tunnel()
    {
        using var hung = new HungServer();
        await using var site = await TestSite.StartAsync(new() { ["hung"] = hung.Port }, TimeSpan.FromSeconds(1));

        using var client = await site.SendAsync("PUT / HTTP/1.1|Host: hung.far|Content-Length: 999999999||");
        _ = client.Socket.SendAsync(new byte[64 << 20], Cancel).AsTask();

        Assert.Equal(504, (await client.ReadHeadAsync()).Status);
        await TestSite.UntilAsync(() => hung.Open == 0);
        Assert.Equal((1, 1), await site.CountAsync("hungfar1", requests: 1));
    }

    [Fact]
    public Task A_stalled_service_is_refused_beyond_its_limit_and_its_neighbour_serves() => StallAsync("near");

    [Fact]
    [Trait("Length", "Long")]
    public Task A_stalled_service_leaves_tunnels_for_its_neighbour() => StallAsync("far");

    [Fact]
    public async Task No_POST_fails_on_a_server_that_closes_idle_connections_just_as_a_request_arrives()
    {
        // The worst case of the race: this server's time is up whenever the next request is there.
        using var server = new ScriptedServer(async peer =>
        {
            await ScriptedServer.EchoAsync(peer, await peer.ReadHeadAsync());
            await peer.ReadHeadAsync();
        });
        await using var site = await TestSite.StartAsync(new() { ["web"] = server.Address.Port });

        foreach (var request in (string[])[Post("web.far"), Post("web.far"), Get("web.far")])
            Assert.Equal(200, await site.CallAsync(request));
        Assert.Equal((3, 0), await site.CountAsync("webfar1", requests: 3));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(400)]
    [InlineData(2_000)]
    [InlineData(75_000)]
    public void A_POST_takes_no_connection_that_is_near_the_end_of_the_servers_keep_alive_time(int keepAliveMs)
    {
        var rules = new IdleRules();
        Assert.False(rules.IsSafe(idleMs: 0, nowMs: 0));

        rules.NoteKept(75_000);
        rules.NoteClosed(keepAliveMs, nowMs: 0);

        Assert.Equal(keepAliveMs > 0, rules.IsSafe(idleMs: 10, nowMs: 1));
        Assert.False(rules.IsSafe(keepAliveMs / 2, nowMs: 1));
    }

    [Fact]
    public async Task Nothing_that_a_client_sends_counts_against_an_instance()
    {
        var patched = new TaskCompletionSource();
        using var server = new ScriptedServer(async peer =>
        {
            var head = await peer.ReadHeadAsync();
            if (head.Line.StartsWith("PATCH", StringComparison.Ordinal))
                patched.SetResult();
            await (
                head.Line.Split(' ')[0] is "PRI" or "BREW"
                    ? peer.SendAsync("HTTP/1.1 501 Not Implemented\r\nConnection: close\r\n\r\n")
                    : ScriptedServer.EchoAsync(peer, head)
            );
        });
        await using var site = await TestSite.StartAsync(new() { ["web"] = server.Address.Port });
        const string Grpc = "POST / HTTP/1.1|Host: web.far|Content-Type: application/grpc|Content-Length: 1||x";

        Assert.Equal(200, await site.CallAsync(Grpc));
        Assert.StartsWith("200", await new Way(site.Address, "", IsHttp2: true).CallWithClientAsync(Grpc));
        Assert.Equal(501, await site.CallAsync("BREW / HTTP/1.1|Host: web.far||"));
        Assert.Equal(400, await site.CallAsync("POST / HTTP/1.1|Host: web.far|Transfer-Encoding: chunked||zz|"));
        using (await site.SendAsync("PATCH / HTTP/1.1|Host: web.far|Content-Length: 9||half"))
            await patched.Task;

        Assert.Equal((3, 0), await site.CountAsync("webfar1", requests: 5));
    }

    [Fact]
    public async Task A_plain_request_to_a_server_of_only_HTTP_2_is_the_clients_fault()
    {
        using var server = new ScriptedServer(async peer =>
        {
            await peer.SendAsync("\0\0\0\u0004\0\0\0\0\0");
            await peer.ReadToEndAsync();
        });
        await using var site = await TestSite.StartAsync(new() { ["rpc"] = server.Address.Port });

        Assert.Equal(505, await site.CallAsync(Get("rpc.near")));
        Assert.Equal((0, 0), await site.CountAsync("rpcnear1", requests: 1));
    }

    [Fact]
    public async Task A_client_cannot_switch_to_HTTP_2_behind_the_routes()
    {
        using var server = new ScriptedServer(ScriptedServer.EchoAsync);
        await using var site = await TestSite.StartAsync(new() { ["web"] = server.Address.Port });

        var seen = await new Way(site.Address, "web.near", false).CallAsync(
            "GET / HTTP/1.1|Host: HOST|Connection: Upgrade|Upgrade: x, H2C||"
        );

        Assert.Equal("200\n\nGET /\nhost: web.near\n\n", seen);
    }

    [Fact]
    public async Task Every_refusal_is_in_the_access_log()
    {
        await using var site = await TestSite.StartAsync([]);
        var longText = new string('x', 66_000);

        Assert.Equal(400, await site.CallAsync("GET / HTTP/1.1|No colon||"));
        Assert.Equal(414, await site.CallAsync($"GET /{longText} HTTP/1.1|Host: a||"));
        Assert.Equal(431, await site.CallAsync($"GET / HTTP/1.1|Host: a|X-A: {longText}||"));
        Assert.Equal(400, await site.CallAsync("GET /?\u00c3\u00bc HTTP/1.1|Host: a||"));
        // The preface, empty settings, and data for the stream 0.
        using var client = await site.SendAsync("PRI * HTTP/2.0||SM||\0\0\0\u0004\0\0\0\0\0\0\0\0\0\0\0\0\0\0");

        Assert.Equal([400, 414, 431, 400, 400], await site.ReadLogAsync(5));
    }

    [Fact]
    public async Task A_gateway_that_replaces_another_while_the_daemon_is_down_serves_its_routes()
    {
        using var server = new ScriptedServer(ScriptedServer.EchoAsync);
        await using var site = await TestSite.StartAsync(new() { ["web"] = server.Address.Port });
        Assert.Equal(200, await site.CallAsync(Get("web.far")));
        await TestSite.UntilAsync(() => new Gateway.HandoverStore(site.Ingress.Folder).Read() is { Peers.Count: 1 });

        await site.Ingress.ReplaceWithoutDaemonAsync();

        await TestSite.UntilAsync(() => Linux.Listener.At(site.Address.Address, site.Address.Port) is not null);
        Assert.Equal(200, await site.CallAsync(Get("web.far")));
    }

    private static string Get(string host) => $"GET / HTTP/1.1|Host: {host}||";

    private static string Post(string host) => $"POST / HTTP/1.1|Host: {host}|Content-Length: 1||x";

    private static async Task StallAsync(string place)
    {
        using var hung = new HungServer();
        using var healthy = new ScriptedServer(ScriptedServer.EchoAsync);
        await using var site = await TestSite.StartAsync(
            new() { ["hung"] = hung.Port, ["web"] = healthy.Address.Port }
        );
        // In HTTP/2, because this process holds every socket of the way, and may have only 20,000 files.
        using var client = new HttpClient(
            new SocketsHttpHandler { UseProxy = false, EnableMultipleHttp2Connections = true }
        )
        {
            DefaultRequestVersion = HttpVersion.Version20,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
            DefaultRequestHeaders = { Host = $"hung.{place}" },
            Timeout = Timeout.InfiniteTimeSpan,
        };
        List<Task> requests = [];
        while (requests.Count < WaitingRequests.Max)
        {
            requests.AddRange(Enumerable.Range(0, 16).Select(_ => client.GetAsync($"http://{site.Address}/", Cancel)));
            await TestSite.UntilAsync(() => hung.Accepted == requests.Count);
        }

        Assert.Equal(503, await site.CallAsync(Get($"hung.{place}")));
        Assert.Equal(200, await site.CallAsync(Get($"web.{place}")));
        client.CancelPendingRequests();
        await TestSite.UntilAsync(() => hung.Open == 0);
    }

    /// <summary>It accepts, and neither reads nor answers nor closes.</summary>
    private sealed class HungServer : IDisposable
    {
        private readonly ConcurrentBag<Socket> _sockets = [];
        private readonly TaskCompletionSource _end = new();
        private readonly ScriptedServer _server;

        public HungServer() =>
            _server = new(peer =>
            {
                _sockets.Add(peer.Socket);
                return _end.Task;
            });

        public int Port => _server.Address.Port;

        public int Accepted => _sockets.Count;

        /// <summary>The connections on which a request has come.</summary>
        public int Asked => _sockets.Count(socket => socket.Available > 0);

        /// <summary>The connections that have not been reset.</summary>
        public int Open => _sockets.Count(IsOpen);

        public void Dispose()
        {
            _end.SetResult();
            _server.Dispose();
        }

        private static bool IsOpen(Socket socket)
        {
            const int TcpInfo = 11,
                Closed = 7;
            Span<byte> state = stackalloc byte[1];
            socket.GetRawSocketOption((int)SocketOptionLevel.Tcp, TcpInfo, state);
            return state[0] != Closed;
        }
    }
}
