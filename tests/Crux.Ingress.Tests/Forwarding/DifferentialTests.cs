namespace Crux.Ingress.Tests.Forwarding;

/// <summary>Unusual but legitimate clients and servers see the same through the ingress as they do directly, or through nginx.</summary>
public sealed class DifferentialTests(Comparison ways) : IClassFixture<Comparison>
{
    private const string Get = "GET / HTTP/1.1|Host: HOST||",
        Chunked = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n",
        Stream = "POST / HTTP/1.1|Host: HOST|Transfer-Encoding: chunked||";

    private static readonly string Large = new('x', 3 << 20);

    private static readonly Dictionary<string, string> Requests = new()
    {
        ["a URL of 8,200 bytes"] = $"GET /?{new string('q', 8_200)} HTTP/1.1|Host: HOST||",
        ["a path of 30,000 bytes"] = $"GET /{new string('p', 30_000)} HTTP/1.1|Host: HOST||",
        ["a cookie of 30,000 bytes"] = $"GET / HTTP/1.1|Host: HOST|Cookie: a={new string('c', 30_000)}||",
        ["300 headers"] =
            $"GET / HTTP/1.1|Host: HOST|{string.Concat(Enumerable.Range(0, 300).Select(n => $"X-{n}: {n}|"))}|",
        ["escapes"] = "GET /a%2Fb//c%252F;v=1/%FF?x=%zz&[y]={1}^ HTTP/1.1|Host: HOST||",
        ["an empty query"] = "GET /a? HTTP/1.1|Host: HOST||",
        ["a header twice"] = "GET / HTTP/1.1|Host: HOST|X-A: 1|X-A: 2|Accept: a/b|Accept: c/d||",
        ["odd headers"] =
            "GET / HTTP/1.1|Host: HOST|X_A: 1|X-Empty:|X-Name: Z\u00c3\u00bc\u00ff|If-Modified-Since: never||",
        ["headers that YARP drops"] =
            "GET / HTTP/1.1|Host: HOST|Upgrade-Insecure-Requests: 1|Proxy-Authorization: Basic eA==|Close: 1||",
        ["a type without a body"] = "GET / HTTP/1.1|Host: HOST|Content-Type: application/json||",
        ["a GET with a body"] = "GET /_search HTTP/1.1|Host: HOST|Content-Length: 2||{}",
        ["a POST without a length"] = "POST / HTTP/1.1|Host: HOST||",
        ["a method of WebDAV"] = "PROPFIND /d/ HTTP/1.1|Host: HOST|Depth: 1|Content-Length: 4||<a/>",
        ["the type of gRPC"] = "POST / HTTP/1.1|Host: HOST|Content-Type: application/grpc|Content-Length: 1||x",
        ["a large body"] = $"PUT / HTTP/1.1|Host: HOST|Content-Length: {Large.Length}||{Large}",
    };

    private static readonly Dictionary<string, string> Answers = new()
    {
        ["HTTP/1.0 without a length"] = "HTTP/1.0 200 OK|Content-Type: text/plain||all until the end",
        ["no reason"] = "HTTP/1.1 200|Content-Length: 2||ok",
        ["status 999"] = "HTTP/1.1 999 Request denied|Content-Length: 2||no",
        ["bare line feeds"] = "HTTP/1.1 200 OK\nX-A: 1\nContent-Length: 2\n\nok",
        ["two cookies"] =
            "HTTP/1.1 200 OK|Set-Cookie: a=1; Expires=Wed, 01 Jan 2031 00:00:00 GMT|Set-Cookie: b=2|Content-Length: 0||",
        ["odd headers"] =
            "HTTP/1.1 302 Found|Location: /Z\u00c3\u00bc|X-Empty:|Expires: -1|Alt-Svc: clear|Content-Length: 0||",
        ["a header of 40,000 bytes"] = $"HTTP/1.1 200 OK|X-A: {new string('a', 40_000)}|Content-Length: 0||",
        ["204 with a length"] = "HTTP/1.1 204 No Content|Content-Length: 0||",
        ["205"] = "HTTP/1.1 205 Reset Content|Content-Length: 0||",
        ["304 with a length"] = "HTTP/1.1 304 Not Modified|ETag: \"1\"|Content-Length: 9||",
        ["chunks with extensions"] = "HTTP/1.1 200 OK|Transfer-Encoding: chunked||2;a=b|ok|00A|0123456789|0||",
        ["a length and chunks"] = "HTTP/1.1 200 OK|Content-Length: 99|Transfer-Encoding: chunked||2|ok|0||",
        ["a large body"] = $"HTTP/1.1 200 OK|Content-Length: {Large.Length}||{Large}",
        ["a body that breaks off"] = "HTTP/1.1 200 OK|Content-Length: 9||half",
        ["chunks that break off"] = "HTTP/1.1 200 OK|Transfer-Encoding: chunked||4|half|",
    };

    public static MatrixTheoryData<string, bool> RequestCases => new(Requests.Keys, [false, true]);

    public static MatrixTheoryData<string, bool> AnswerCases => new(Answers.Keys, [false, true]);

    [Theory]
    [MemberData(nameof(RequestCases))]
    public Task The_server_sees_the_request_that_the_client_has_sent(string name, bool isHttp2) =>
        ways.CompareAsync(ScriptedServer.EchoAsync, way => CallAsync(way, Requests[name], isHttp2), isHttp2);

    [Theory]
    [MemberData(nameof(AnswerCases))]
    public Task The_client_sees_the_answer_that_the_server_has_sent(string name, bool isHttp2) =>
        ways.CompareAsync(Send(Answers[name]), way => CallAsync(way, Get, isHttp2), isHttp2);

    [Theory]
    [InlineData("GET / HTTP/1.0|Host: HOST||")]
    [InlineData("POST / HTTP/1.0|Host: HOST|Content-Length: 1||x")]
    [InlineData("OPTIONS * HTTP/1.1|Host: HOST||")]
    [InlineData("GET / HTTP/1.1|Host: HOST.:8080||")]
    [InlineData("POST / HTTP/1.1|Host: HOST|Transfer-Encoding: chunked|Trailer: X-Sum||1;a=b|x|0|X-Sum: 1||")]
    public Task What_only_HTTP_1_has_reaches_the_server(string request) =>
        ways.CompareAsync(ScriptedServer.EchoAsync, way => way.CallAsync(request));

    [Theory]
    [InlineData("GET http://HOST/a?b HTTP/1.1|Host: HOST||")]
    [InlineData("GET / HTTP/1.1|Host: HOST|Keep-Alive: 5|TE: gzip||")]
    public Task A_request_is_changed_as_nginx_changes_it(string request) =>
        ways.CompareAsync(ScriptedServer.EchoAsync, way => way.CallAsync(request), likeNginx: true);

    [Theory]
    [InlineData("", false)]
    [InlineData("", true)]
    [InlineData("HTTP/1.1 200 OK|Transfer-Encoding: chunked||2|ok|0|X-Sum: 1||", false)]
    public Task An_answer_is_changed_as_nginx_changes_it(string answer, bool isHttp2) =>
        ways.CompareAsync(Send(answer), way => CallAsync(way, Get, isHttp2), isHttp2, likeNginx: true);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task HEAD_gets_the_length_and_no_body(bool isHttp2) =>
        ways.CompareAsync(
            Send("HTTP/1.1 200 OK|Content-Length: 9||"),
            way => CallAsync(way, "HEAD / HTTP/1.1|Host: HOST||", isHttp2),
            isHttp2
        );

    [Theory]
    [InlineData("GET", "websocket")]
    [InlineData("GET", "derp")]
    [InlineData("POST", "tailscale-control-protocol")]
    public Task Any_protocol_gets_101_and_a_stream_both_ways(string method, string protocol) =>
        ways.CompareAsync(
            async (server, head) =>
            {
                await server.SendAsync(
                    $"HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: {head["upgrade"]}\r\n\r\n{head.Line}\n"
                );
                await server.SendAsync($"{await server.ReadLineAsync()}\n");
                await server.SendAsync($"{await server.ReadLineAsync()}\n");
            },
            async way =>
            {
                using var client = await way.SendAsync(
                    $"{method} /ts HTTP/1.1|Host: HOST|Connection: keep-alive, Upgrade|Upgrade: {protocol}|Content-Length: 0||early\n"
                );
                var head = await client.ReadHeadAsync();
                var first = $"{head.Status} {head["upgrade"]} {head["connection"]} {await client.ReadLineAsync()}";
                await client.SendAsync("late\n");
                return $"{first} {await client.ReadToEndAsync()}";
            }
        );

    [Fact]
    public Task A_server_can_answer_each_part_of_a_request_before_the_next_is_sent() =>
        ways.CompareAsync(
            async (server, _) =>
            {
                await server.SendAsync(Chunked);
                while (await server.ReadChunkAsync() is { Length: > 0 } chunk)
                    await server.SendAsync($"{chunk.Length:x}\r\n{chunk}\r\n");
                await server.ReadLineAsync();
                await server.SendAsync("0\r\n\r\n");
            },
            async way =>
            {
                using var client = await way.SendAsync(Stream);
                var seen = $"{(await client.ReadHeadAsync()).Status}";
                foreach (var part in "abc")
                {
                    await client.SendAsync($"1\r\n{part}\r\n");
                    seen += await client.ReadChunkAsync();
                }
                await client.SendAsync("0\r\n\r\n");
                return seen + await client.ReadChunkAsync();
            }
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_server_can_refuse_an_upload_that_it_has_not_read_and_close(bool isHttp2) =>
        ways.CompareAsync(
            Send("HTTP/1.1 413 Too Large|Connection: close|Content-Length: 2||no"),
            async way =>
            {
                if (way.IsHttp2)
                    return await way.CallWithClientAsync($"PUT / HTTP/1.1|Host: HOST||{Large}");
                using var client = await way.SendAsync(
                    $"PUT / HTTP/1.1|Host: HOST|Content-Length: {Large.Length}||{Large[..1_000]}"
                );
                return await client.ReadAnswerAsync();
            },
            isHttp2
        );

    [Fact]
    public Task A_server_that_has_answered_still_gets_the_rest_of_the_request()
    {
        var body = new TaskCompletionSource<string>();
        return ways.CompareAsync(
            async (server, head) =>
            {
                await server.AnswerAsync("accepted");
                body.SetResult(await server.ReadBodyAsync(head));
            },
            async way =>
            {
                body = new();
                using var client = await way.SendAsync($"{Stream}1|a|");
                var answer = await client.ReadAnswerAsync();
                await client.SendAsync("1\r\nb\r\n0\r\n\r\n");
                return answer + await body.Task;
            }
        );
    }

    [Theory]
    [InlineData("100 Continue")]
    [InlineData("401 Unauthorized")]
    public Task The_server_decides_whether_a_client_that_asks_sends_its_body(string status) =>
        ways.CompareAsync(
            async (server, head) =>
            {
                var isRefused = status[0] != '1';
                await server.SendAsync($"HTTP/1.1 {status}\r\n{(isRefused ? "Content-Length: 0\r\n" : "")}\r\n");
                await (isRefused ? Task.CompletedTask : ScriptedServer.EchoAsync(server, head));
            },
            async way =>
            {
                using var client = await way.SendAsync(
                    "PUT / HTTP/1.1|Host: HOST|Expect: 100-continue|Content-Length: 1||"
                );
                if ((await client.ReadHeadAsync()).Status is not 100 and var refusal)
                    return $"{refusal}";
                await client.SendAsync("x");
                return await client.ReadAnswerAsync();
            }
        );

    [Fact]
    public Task Early_hints_do_not_take_the_place_of_the_answer() =>
        ways.CompareAsync(Send("HTTP/1.1 103 Early Hints|Link: </a>||HTTP/1.1 200 OK|Content-Length: 2||ok"), way =>
            way.CallWithClientAsync(Get)
        );

    private static Task<string> CallAsync(Way way, string request, bool isHttp2) =>
        isHttp2 ? way.CallWithClientAsync(request) : way.CallAsync(request);

    private static Func<Peer, Peer.Head, Task> Send(string answer) =>
        (server, _) => server.SendAsync(answer.Replace("|", "\r\n"));
}
