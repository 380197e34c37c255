using System.Net;
using System.Text;
using Crux.Gateway;
using Crux.Ingress.Forwarding;

namespace Crux.Ingress.Serving;

/// <summary>One instance that a route leads to, with its pool of connections.</summary>
/// <remarks>Thread-safe.</remarks>
/// <param name="connect">Opens a connection to the entry.</param>
internal sealed class Backend(
    RouteEntry first,
    InstanceCounter counter,
    Func<RouteEntry, CancellationToken, Task<ConnectionEnd>> connect
)
{
    /// <summary>So long an instance is tried last after it took no connection.</summary>
    private const int AvoidMs = 3_000;

    private static readonly TimeSpan ConnectLimit = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private HttpMessageInvoker? _client;
    private Http2Probe? _http2;
    private volatile RouteEntry _entry = first;
    private volatile bool _isGone;
    private bool _isOffered;
    private long _avoidUntilMs;
    private int _open;

    public RouteEntry Entry => _entry;

    public InstanceCounter Counter => counter;

    public ConnectionPool Pool { get; } = new();

    public Http2Probe Http2 => LazyInitializer.EnsureInitialized(ref _http2, () => new(ConnectAsync));

    /// <summary>For what <see cref="Pool"/> can't carry. Use it only between <see cref="Enter"/> and <see cref="Leave"/>.</summary>
    public HttpMessageInvoker Client
    {
        get
        {
            lock (_gate)
                return _client ??= CreateClient();
        }
    }

    /// <summary>For the access log.</summary>
    public string Name { get; } =
        $"{(first.PlacedId.Length > 0 ? first.PlacedId : first.Instance)} on {first.NodeName}";

    /// <summary>The requests that it has now.</summary>
    public int Open => Volatile.Read(ref _open);

    /// <summary>Whether its own node has said that it has stopped.</summary>
    public bool IsGone => _isGone;

    public bool IsAvoided(long nowMs) => nowMs < Volatile.Read(ref _avoidUntilMs);

    public void Avoid(long nowMs) => Volatile.Write(ref _avoidUntilMs, nowMs + AvoidMs);

    /// <summary>An instance that is not offered keeps no idle connection, because it gets its stop signal only when all have ended.</summary>
    public void Update(RouteEntry entry, bool isOffered)
    {
        lock (_gate)
        {
            _entry = entry;
            _isOffered = isOffered;
            Pool.SetOpen(isOffered);
            CloseIfUnused();
        }
    }

    /// <summary>Begins a request. Call <see cref="Leave"/> when its answer has ended.</summary>
    public void Enter()
    {
        lock (_gate)
            _open++;
    }

    public void Leave()
    {
        lock (_gate)
        {
            _open--;
            CloseIfUnused();
        }
    }

    /// <exception cref="NotDeliveredException">The instance takes no connection.</exception>
    public async ValueTask<InstanceStream> ConnectAsync(CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(ConnectLimit);
        try
        {
            var end = await connect(Entry, limit.Token);
            _isGone = false;
            return new InstanceStream(end);
        }
        catch (Exception problem) when (ConnectionEnd.IsBreak(problem) && !cancellationToken.IsCancellationRequested)
        {
            _isGone = problem is InstanceGoneException;
            var reason = limit.IsCancellationRequested
                ? "It did not answer in time."
                : (problem as Grpc.Core.RpcException)?.Status.Detail;
            throw new NotDeliveredException(
                reason ?? problem.Message,
                problem is ServiceBusyException ? Ending.Busy : Ending.Undelivered
            );
        }
    }

    private void CloseIfUnused()
    {
        if (_open > 0 || (_isOffered && !_isGone))
            return;
        _client?.Dispose();
        _client = null;
    }

    private HttpMessageInvoker CreateClient() =>
        new(
            new SocketsHttpHandler
            {
                ConnectCallback = async (_, token) => await ConnectAsync(token),
                PooledConnectionIdleTimeout = TimeSpan.FromMilliseconds(ConnectionPool.IdleLimitMs),
                EnableMultipleHttp2Connections = true,
                UseProxy = false,
                UseCookies = false,
                AllowAutoRedirect = false,
                AutomaticDecompression = DecompressionMethods.None,
                ActivityHeadersPropagator = null,
                // Every byte of a header passes as it is.
                RequestHeaderEncodingSelector = (_, _) => Encoding.Latin1,
                ResponseHeaderEncodingSelector = (_, _) => Encoding.Latin1,
            }
        );
}
