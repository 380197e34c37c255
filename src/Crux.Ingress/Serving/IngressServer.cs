using System.Diagnostics;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text;
using Crux.Gateway;
using Crux.Ingress.Addresses;
using Crux.Ingress.Tcp;
using Crux.Khan;
using Crux.Linux;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Yarp.ReverseProxy.Forwarder;

namespace Crux.Ingress.Serving;

/// <summary>The web server of a gateway.</summary>
internal sealed class IngressServer : HttpSide
{
    /// <summary>A longer request line is answered with 414, and larger or more headers with 431.</summary>
    private const int MaxHeadBytes = 64 << 10,
        MaxHeaders = 1_000;

    /// <summary>For one connection in HTTP/2. A client's further requests wait.</summary>
    private const int MaxStreams = 128;

    /// <summary>Room for several uploads, so that one to a stalled service does not stop the connection's others.</summary>
    private const int ConnectionWindowBytes = 4 << 20;

    /// <summary>A client that reads more slowly is disconnected.</summary>
    private static readonly MinDataRate MinReadRate = new(bytesPerSecond: 240, gracePeriod: TimeSpan.FromMinutes(2));

    /// <summary>For the handshake, and again for the head of each request. A slower client is disconnected.</summary>
    private static readonly TimeSpan GreetingLimit = TimeSpan.FromSeconds(10);

    /// <summary>Longer than the minute after which load balancers usually close theirs.</summary>
    private static readonly TimeSpan IdleLimit = TimeSpan.FromSeconds(75);

    private static readonly List<SslApplicationProtocol> Protocols =
    [
        SslApplicationProtocol.Http2,
        SslApplicationProtocol.Http11,
    ];

    private readonly ConnectionQueue _http1 = new(),
        _http2 = new();
    private readonly CancellationTokenSource _ending = new();
    private readonly ClientLimits _limits = new();
    private readonly Counters _counters = new();
    private readonly ulong _run = (ulong)Random.Shared.NextInt64();
    private readonly Lock _taking = new();
    private readonly NodeLink _node;
    private readonly RefusalLog _refusals;
    private readonly SiteDriver _sites;
    private readonly TcpRouter _tcp;
    private readonly AddressSet _addresses;
    private readonly WebApplication _application;
    private readonly Task _running;
    private GatewayFacts? _taken;

    private IngressServer(
        NodeLink node,
        Dialer dialer,
        GatewayFolder folder,
        string launcherFolder,
        CancellationToken retiring
    )
    {
        var builder = WebApplication.CreateEmptyBuilder(new() { ContentRootPath = folder.Root });
        builder.WebHost.UseKestrelCore().ConfigureKestrel(Configure);
        builder
            .Services.RemoveAll<IConnectionListenerFactory>()
            .AddSingleton<IConnectionListenerFactory, ConnectionQueue.Factory>();
        builder.Services.AddSingleton<IHostLifetime, Unmanaged>().AddHttpForwarder();
        var log = new AccessLog(folder);
        _refusals = new(log, _counters);
        builder.Services.AddSingleton<DiagnosticSource>(_refusals);
        builder.Logging.AddProvider(_refusals).SetMinimumLevel(LogLevel.Debug);
        _application = builder.Build();
        _sites = new(dialer, _counters, node.ReportNow);
        _node = node;
        CatchUp();
        var forwarder = new Forwarder(_application.Services.GetRequiredService<IHttpForwarder>());
        var handler = new RequestHandler(_sites, forwarder, _counters, log, this, retiring);
        _tcp = new(log, _ending.Token);
        _addresses = new(node, this, launcherFolder);
        retiring.Register(_addresses.Retire);
        _application.Run(context =>
        {
            _addresses.NoteRequest();
            return handler.HandleAsync(context);
        });
        _running = Task.WhenAll(log.RunAsync(_ending.Token), FollowAsync(node));
    }

    public static async Task<HttpSide> StartAsync(
        NodeLink node,
        Dialer dialer,
        GatewayFolder folder,
        string launcherFolder,
        CancellationToken retiring
    )
    {
        var server = new IngressServer(node, dialer, folder, launcherFolder, retiring);
        await server._application.StartAsync(CancellationToken.None);
        return server;
    }

    public override void CatchUp()
    {
        lock (_taking)
        {
            var facts = _node.Facts;
            if (!ReferenceEquals(facts, _taken))
                _sites.Take(facts);
            _taken = facts;
        }
    }

    public override Task ServeAsync(Socket socket, bool isTls) => AdmitAsync(socket, isTls, async ends =>
        {
            var client = new ClientConnection(ends.Source.Address, ends.Destination.Address, isTls);
            using var end = new SocketEnd(socket);
            var isHttp2 = await (isTls ? AgreesOnHttp2Async(end, client) : StartsHttp2Async(socket));
            var connection = new ClientTransport(socket, end, client);
            await (
                (isHttp2 ? _http2 : _http1).TryAdd(connection) ? connection.Ended : connection.DisposeAsync().AsTask()
            );
        });

    public override Task ServeTcpAsync(Socket socket, int port) => AdmitAsync(socket, isTls: false, ends =>
        {
            _addresses.NoteRequest();
            return _sites.Current.TcpRoutes.TryGetValue(port, out var route)
                ? _tcp.ServeAsync(socket, ends, route)
                : Task.CompletedTask;
        });

    public override ByteString TakeReport()
    {
        var report = _counters.Take();
        report.Addresses.AddRange(_addresses.TakeReports());
        if (_sites.Current.Measured is { Count: > 0 } measured)
            report.Demand = new()
            {
                Gateway = _run,
                Services = { measured.Select(set => set.TakeDemand()).OfType<ServiceDemand>() },
            };
        return report.ToByteString();
    }

    public override async ValueTask DisposeAsync()
    {
        await _ending.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _application.DisposeAsync();
        _ending.Dispose();
    }

    // Without TLS, only the first bytes tell HTTP/2 from HTTP/1.
    private static async Task<bool> StartsHttp2Async(Socket socket)
    {
        using var limit = new CancellationTokenSource(GreetingLimit);
        var first = new byte[4];
        await socket.ReceiveAsync(first, SocketFlags.Peek, limit.Token);
        return first.AsSpan().SequenceEqual("PRI "u8);
    }

    private async Task<bool> AgreesOnHttp2Async(SocketEnd end, ClientConnection client)
    {
        using var limit = new CancellationTokenSource(GreetingLimit);
        var tls = end.Encrypt();
        await tls.AuthenticateAsServerAsync((_, hello, _, _) => ChooseCertificate(hello, client), null, limit.Token);
        return tls.NegotiatedApplicationProtocol == SslApplicationProtocol.Http2;
    }

    private async Task AdmitAsync(Socket socket, bool isTls, Func<ClientEnds, Task> serve)
    {
        var ends = await ClientEnds.ReadAsync(socket, _sites.Current.ProtocolProxies);
        var client = ends.Source.Address;
        // A load balancer brings the connections of many clients.
        var isLimited = !_sites.Current.Forwarded.IsProxy(client);
        if (isLimited && !_limits.TryEnter(client, isTls, Libc.BootMs))
        {
            _refusals.Add($"{client}", StatusCodes.Status429TooManyRequests);
            return;
        }
        try
        {
            await serve(ends);
        }
        finally
        {
            if (isLimited)
                _limits.Leave(client);
        }
    }

    private void Configure(KestrelServerOptions kestrel)
    {
        kestrel.AddServerHeader = false;
        kestrel.RequestHeaderEncodingSelector = kestrel.ResponseHeaderEncodingSelector = _ => Encoding.Latin1;
        kestrel.Limits.MaxRequestBodySize = null;
        kestrel.AllowHostHeaderOverride = true;
        kestrel.AllowAlternateSchemes = true;
        kestrel.Limits.MaxRequestLineSize = MaxHeadBytes;
        kestrel.Limits.MaxRequestHeadersTotalSize = MaxHeadBytes;
        kestrel.Limits.MaxRequestHeaderCount = MaxHeaders;
        // Beyond this the whole connection ends, so a field that is only too large must still fit.
        kestrel.Limits.Http2.MaxRequestHeaderFieldSize = 2 * MaxHeadBytes;
        kestrel.Limits.Http2.MaxStreamsPerConnection = MaxStreams;
        kestrel.Limits.Http2.InitialConnectionWindowSize = ConnectionWindowBytes;
        // A body may pause for as long as the time-out of the ingress allows.
        kestrel.Limits.MinRequestBodyDataRate = null;
        kestrel.Limits.MinResponseDataRate = MinReadRate;
        kestrel.Limits.RequestHeadersTimeout = GreetingLimit;
        kestrel.Limits.KeepAliveTimeout = IdleLimit;
        kestrel.Listen(_http1, listen => listen.Protocols = HttpProtocols.Http1);
        kestrel.Listen(_http2, listen => listen.Protocols = HttpProtocols.Http2);
    }

    private ValueTask<SslServerAuthenticationOptions> ChooseCertificate(
        SslClientHelloInfo hello,
        ClientConnection client
    )
    {
        var site = _sites.Current;
        // .NET has turned an international name into Unicode.
        var name = HostNames.TryNormalize(hello.ServerName ?? "", out var named) ? named : $"{client.LocalAddress}";
        return new(
            new SslServerAuthenticationOptions
            {
                ServerCertificateContext = site.Certificates.Find(
                    name,
                    site.Routes.FindHost(name),
                    DateTimeOffset.UtcNow
                ) ?? throw new AuthenticationException("There is no certificate yet."),
                ApplicationProtocols = Protocols,
                EnabledSslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13,
            }
        );
    }

    private async Task FollowAsync(NodeLink node)
    {
        try
        {
            await foreach (var facts in node.WatchAsync(_ending.Token))
            {
                CatchUp();
                _addresses.Take(facts.State.Ingress is { HttpPort: > 0 } ? _sites.Current.Table : null);
            }
        }
        catch (Exception problem) when (problem is not OperationCanceledException)
        {
            // A gateway that no longer follows its daemon would send requests to instances that are gone. The launcher starts another.
            Environment.FailFast("The ingress can't use its table.", problem);
        }
    }

    // The gateway handles signals itself.
    private sealed class Unmanaged : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
