using System.Net;

namespace Crux.Ingress.Tests.Forwarding;

/// <summary>One server, and the ways to it: directly, through nginx, and through the ingress with a tunnel, with TLS, and with neither.</summary>
public sealed class Comparison : IAsyncLifetime
{
    private readonly IPEndPoint _nginx1 = new(IPAddress.Loopback, Nginx.FindFreePort()),
        _nginx2 = new(IPAddress.Loopback, Nginx.FindFreePort());
    private volatile Func<Peer, Peer.Head, Task> _script = ScriptedServer.EchoAsync;
    private ScriptedServer _server = null!;
    private TestSite _site = null!;
    private Nginx _nginx = null!;

    public async ValueTask InitializeAsync()
    {
        _server = new(ServeAsync);
        _site = await TestSite.StartAsync(new() { ["web"] = _server.Address.Port });
        // As people set it up for streams, WebSockets and large cookies.
        _nginx = Nginx.With(
            $$"""
            map $http_upgrade $connection_upgrade { default upgrade; '' close; }
            server {
              listen {{_nginx1}};
              listen {{_nginx2}} http2;
              large_client_header_buffers 4 64k;
              client_max_body_size 0;
              underscores_in_headers on;
              location / {
                proxy_pass http://{{_server.Address}};
                proxy_http_version 1.1;
                proxy_buffering off;
                proxy_request_buffering off;
                proxy_buffer_size 64k;
                proxy_buffers 4 64k;
                proxy_set_header Host $http_host;
                proxy_set_header Upgrade $http_upgrade;
                proxy_set_header Connection $connection_upgrade;
              }
            }
            """
        );
    }

    public async ValueTask DisposeAsync()
    {
        _nginx.Dispose();
        await _site.DisposeAsync();
        _server.Dispose();
    }

    /// <summary>Requires that a client sees the same through the ingress as without it, or else the same as through nginx.</summary>
    /// <param name="serve">Gets each request's head. Its connection is closed after that.</param>
    /// <param name="talk">Returns what the client has seen.</param>
    /// <param name="likeNginx">Whether a proxy must differ from the direct call.</param>
    internal async Task CompareAsync(
        Func<Peer, Peer.Head, Task> serve,
        Func<Way, Task<string>> talk,
        bool isHttp2 = false,
        bool likeNginx = false
    )
    {
        _script = serve;
        var direct = await SeeAsync(new(_server.Address, "web.direct", IsHttp2: false));
        var expected = likeNginx ? await SeeAsync(new(isHttp2 ? _nginx2 : _nginx1, "web.nginx", isHttp2)) : direct;
        Assert.True(!likeNginx || expected != direct, "nginx does not differ from the direct call.");

        Assert.Equal(expected, await SeeAsync(new(_site.Address, "web.near", isHttp2)));
        Assert.Equal(expected, await SeeAsync(new(_site.Address, "web.far", isHttp2)));
        Assert.Equal(expected, await SeeAsync(new(_site.TlsAddress, "web.near", isHttp2, IsTls: true)));

        async Task<string> SeeAsync(Way way) => (await talk(way).WaitAsync(TestSite.Limit)).Replace(way.Host, "HOST");
    }

    private async Task ServeAsync(Peer peer)
    {
        var head = await peer.ReadHeadAsync();
        await _script(peer, head);
    }
}
