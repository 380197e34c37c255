using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Crux.Gateway;
using Crux.Ingress.Tables;
using Crux.Ingress.Tests.Forwarding;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Machines.Trust;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Crux.Ingress.Tests.Policies;

/// <summary>A real gateway that serves the routes of <see cref="List"/>. Its services say what they have got.</summary>
public sealed class OptionSite : IAsyncLifetime
{
    public const int HttpPort = 28080;

    /// <summary>A client at this address is a load balancer with the PROXY protocol, and one at the next has X-Forwarded-For.</summary>
    public const string Balancer = "127.0.9.1",
        HttpBalancer = "127.0.9.2";

    private const string List = """
        run web1 {
          exec "/web"
          port http
          route "http://shop" to http
          route "http://shop/admin" to http { allow "192.0.2.0/24", "127.0.7.7" }
          route "http://shop/admin/open" to http
          route "http://shop/api" to http { strip }
          route "http://shop/old" redirect "shop:8443/new"
          route "http://shop/gone" redirect "http://other/"
          route "http://www.shop" redirect "shop"
          route "http://soon" redirect "shop" temporary
          route "http://wide" to http
          route "http://wide/admin" to http {
            allow "127.0.7.7"
            guard prefix
          }
          route "http://wide/admin-help" to http
          route "http://locked" to http { password "${secret.users}" }
          route "http://locked/robots.txt" to http
          route "http://unread" to http { password "${secret.unread}" }
          route "http://wiki" to http { ask login1 "/verify?x" }
          route "http://orphan" to http { ask absent1 "/" }
          route "http://slow" to http { limit 2 per hour }
          route "http://sticky" to http { sticky }
          route "http://tuned" to http {
            header "X-Frame-Options" = "DENY"
            header "X-Instance" = ""
            header request "X-Tenant" = "a"
            compress
            max-body 1KiB
          }
        }
        run login1 {
          exec "/login"
          port http
        }
        run echo1 {
          exec "/echo"
          port http
          route tcp 28001 to http
          route tcp 28002 to http {
            allow "192.0.2.0/24"
            proxy protocol v1
          }
        }
        """;

    // From htpasswd, for the password "sesame".
    private const string Users = """
        bcrypt:$2y$05$SQRty8qMCkMO8GL0s2yaI..p3A5MUXK6vNX4LiapfshjYWCkmSp7a
        md5:$apr1$i7AXB965$HEb5QMHxlIecTZK3RTjCu1
        sha1:{SHA}CEo1Ae3vaEXy8eQZjsOiuBz1xrw=
        sha256:$5$Js1dZfZJY2gGhZH/$BYZrqRD8vy10Sss/nl58z8dGqGmMThN0nIh1sOaYhU9
        sha512:$6$KhkM3tSdj/tMQw7h$WGd5uH677dtrOa5JUa88rzZ0mNhV1jgRe8U5jl5WG0txcavnHQQ6HfoSZwdhuDWoxuWi59VwctWBxOlEOQ4f5.
        clear:sesame
        """;

    private readonly TestNode _node = new("a");
    private readonly List<WebApplication> _servers = [];
    private readonly Acceptor _echo = new(new IPEndPoint(IPAddress.Loopback, 0));

    /// <summary>The heads of the requests that the service 'login1' has got.</summary>
    public ConcurrentQueue<string> Questions { get; } = [];

    public Uri Address => new($"http://{_node.Address}:{HttpPort}");

    public async ValueTask InitializeAsync()
    {
        var list = AppliedList.Of(
            new ListBody
            {
                Version = ListFormat.Version,
                Name = "shop",
                Source = List,
            }
        );
        var table = new IngressTable
        {
            Version = 1,
            Settings = new()
            {
                HttpPort = HttpPort,
                HttpsPort = HttpPort + 1,
                TimeoutMs = 120_000,
                ProtocolProxies = { $"{Balancer}/32" },
                Proxies = { $"{HttpBalancer}/32" },
            },
            Routes =
            {
                from service in list.Services
                from line in service.Statement.Program.Routes
                select TableRoutes.Of(service, line, [line.Port], TableRoutes.GuardsOf(line.Options)),
            },
        };
        table.Routes.First(route => route.Host == "locked").Options.Guards.Password.Users = Users;
        _ = _echo.RunAsync(int.MaxValue, EchoAsync, CancellationToken.None);
        var state = new GatewayState
        {
            Group = "mill",
            Membership = new() { Members = { "a" } },
            Rules = new() { Set = ByteString.CopyFrom(RuleSet.Empty.Bytes.Span) },
            Routes =
            {
                RouteOf(
                    "web1",
                    _node.Add("web1_1", await StartAsync(AnswerAsync)),
                    _node.Add("web1_2", await StartAsync(AnswerAsync))
                ),
                RouteOf("login1", _node.Add("login1_1", await StartAsync(DecideAsync))),
                RouteOf("echo1", _node.Add("echo1_1", _echo.Address.Port)),
            },
            Ingress = new()
            {
                HttpPort = HttpPort,
                HttpsPort = HttpPort + 1,
                TcpPorts = { 28001, 28002 },
                Table = table.ToByteString(),
            },
        };
        await _node.StartAsync(state, peer: null);
    }

    /// <summary>Sends bytes on a new connection, and returns all that comes back. A reset counts as its end.</summary>
    /// <param name="text">Its lines end with a bar.</param>
    public async Task<string> ExchangeAsync(int port, string text, string from = "127.0.0.1")
    {
        using var limit = new CancellationTokenSource(TestSite.Limit);
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Parse(from), 0));
        using var answer = new MemoryStream();
        try
        {
            await socket.ConnectAsync(_node.Address, port, limit.Token);
            await using var stream = new NetworkStream(socket);
            await stream.WriteAsync(Encoding.Latin1.GetBytes(text.Replace("|", "\r\n")), limit.Token);
            if (port != HttpPort)
                socket.Shutdown(SocketShutdown.Send);
            await stream.CopyToAsync(answer, limit.Token);
        }
        catch (Exception problem) when (problem is IOException or SocketException)
        {
            // What has come is the result.
        }
        return Encoding.Latin1.GetString(answer.ToArray());
    }

    /// <summary>The whole answer. It is not chunked.</summary>
    public Task<string> GetAsync(string host, string target, string headers = "", string from = "127.0.0.1") =>
        ExchangeAsync(HttpPort, $"GET {target} HTTP/1.0|Host: {host}|{headers}|", from);

    public async ValueTask DisposeAsync()
    {
        await _node.DisposeAsync();
        _echo.Dispose();
        foreach (var server in _servers)
            await server.DisposeAsync();
    }

    private static Route RouteOf(string service, params RouteEntry[] entries) =>
        new()
        {
            Service = service,
            Complete = true,
            Entries = { entries },
        };

    private static string HeadOf(HttpContext context) =>
        $"got {context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget}\n"
        + string.Concat(context.Request.Headers.Select(header => $"{header.Key}={header.Value}\n"));

    private static async Task EchoAsync(Socket socket)
    {
        await using var stream = new NetworkStream(socket, ownsSocket: true);
        await stream.WriteAsync("hello "u8.ToArray());
        await stream.CopyToAsync(stream);
    }

    private static async Task AnswerAsync(HttpContext context)
    {
        await context.Request.Body.CopyToAsync(Stream.Null);
        if (context.Request.Path == "/stream")
        {
            await StreamAsync(context);
            return;
        }
        var text = HeadOf(context) + (context.Request.Path == "/large" ? new string('x', 100_000) : "");
        context.Response.Headers["X-Instance"] = $"{context.Connection.LocalPort}";
        context.Response.Headers.ETag = "\"1\"";
        context.Response.ContentType = "text/plain";
        context.Response.ContentLength = text.Length;
        await context.Response.WriteAsync(text);
    }

    // It sends its head and the line that is asked for, and never ends.
    private static async Task StreamAsync(HttpContext context)
    {
        context.Response.ContentType = context.Request.Query["type"];
        await context.Response.WriteAsync(context.Request.Query["line"].ToString());
        await context.Response.Body.FlushAsync();
        await Task.Delay(Timeout.Infinite, context.RequestAborted);
    }

    private async Task DecideAsync(HttpContext context)
    {
        Questions.Enqueue(HeadOf(context));
        switch (context.Request.Cookies["session"])
        {
            case "ann":
                context.Response.Headers["Remote-User"] = "ann";
                context.Response.Headers.SetCookie = "session=renewed";
                break;
            case "crash":
                context.Abort();
                break;
            default:
                context.Response.Redirect("https://login/");
                await context.Response.WriteAsync("log in first");
                break;
        }
    }

    private async Task<int> StartAsync(RequestDelegate answer)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        var server = builder.Build();
        server.Run(answer);
        _servers.Add(server);
        await server.StartAsync();
        return new Uri(server.Urls.Single()).Port;
    }
}
