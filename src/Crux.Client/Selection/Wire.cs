using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Crux.Client.Connect;

namespace Crux.Client.Selection;

/// <summary>
/// The sockets to one instance, and how they are opened: within the limit, the instance's key pinned, and silence noticed.
/// Disposing it cuts them all, and lets no new one stand. Thread-safe.
/// </summary>
/// <param name="closed">Called when the last of its sockets is closed, by whichever side.</param>
internal sealed class Wire(NetAddress target, PeerCheck check, CruxClientOptions options, Surroundings surroundings, Action closed) : IDisposable
{
    /// <summary>By default, gRPC servers allow one ping in 5 minutes, and only during calls (gRFC A8).</summary>
    private static readonly TimeSpan StockPingDelay = TimeSpan.FromMinutes(6);

    private readonly CancellationTokenSource _cut = new();
    private readonly Lock _lock = new();
    private readonly HashSet<LiveStream> _streams = [];
    private int _handshakes;

    /// <summary>How often the instance has shown the right key, and been shown this process's.</summary>
    public int Handshakes => Volatile.Read(ref _handshakes);

    /// <summary>Whether no socket is open.</summary>
    public bool IsBare
    {
        get
        {
            lock (_lock)
                return _streams.Count == 0;
        }
    }

    /// <param name="own">What this process shows.</param>
    /// <param name="isStock">Whether the instance is a stock gRPC server, which closes a connection that is pinged often.</param>
    public HttpMessageInvoker CreateInvoker(X509Certificate2 own, bool isStock) => new(new SocketsHttpHandler
    {
        ConnectCallback = ConnectAsync,
        ConnectTimeout = options.ConnectTimeout,
        SslOptions = TlsOptions(own),
        EnableMultipleHttp2Connections = true,
        KeepAlivePingDelay = isStock && options.KeepAliveDelay < StockPingDelay ? StockPingDelay : options.KeepAliveDelay,
        KeepAlivePingTimeout = options.KeepAliveTimeout,
        KeepAlivePingPolicy = isStock ? HttpKeepAlivePingPolicy.WithActiveRequests : HttpKeepAlivePingPolicy.Always,
        PooledConnectionIdleTimeout = Timeout.InfiniteTimeSpan,
        PooledConnectionLifetime = Timeout.InfiniteTimeSpan,
        UseProxy = false,
        UseCookies = false,
        AllowAutoRedirect = false,
    });

    /// <summary>Cuts all sockets that are open; new ones may be opened.</summary>
    public void Cut()
    {
        LiveStream[] streams;
        lock (_lock)
            streams = [.. _streams];
        foreach (var stream in streams)
            stream.Dispose();
    }

    public void Dispose()
    {
        _cut.Cancel();
        Cut();
    }

    private SslClientAuthenticationOptions TlsOptions(X509Certificate2 own)
    {
        var portable = new Lazy<X509Certificate2>(() => PortableCertificate.From(own));
        var tls = PinnedCertificate.ClientOptions(own, Accepts);
        tls.ClientCertificateContext = null;
        // The server gets the form that it shows itself. The callback runs once before its certificate is known, and again after.
        tls.LocalCertificateSelectionCallback = (_, _, _, shown, _) =>
            shown is X509Certificate2 server ? (PortableCertificate.StatementOf(server) is null ? own : portable.Value) : null;
        return tls;
    }

    private bool Accepts(X509Certificate2 shown)
    {
        if (!check.Accepts(shown))
            return false;
        Interlocked.Increment(ref _handshakes);
        return true;
    }

    private async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellationToken)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _cut.Token);
        var stream = new LiveStream(await surroundings.ConnectAsync(target, either.Token), OnClosed);
        lock (_lock)
            _streams.Add(stream);
        if (_cut.IsCancellationRequested)
            stream.Dispose();
        return stream;
    }

    private void OnClosed(LiveStream stream)
    {
        bool isLast;
        lock (_lock)
            isLast = _streams.Remove(stream) && _streams.Count == 0;
        if (isLast)
            closed();
    }
}
