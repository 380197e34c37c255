using System.Net.Security;
using System.Net.Sockets;
using Crux.Contracts;
using Crux.Node.Confab;
using Crux.Services;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Grpc.Net.Client;

namespace Crux.Node.Security;

/// <summary>
/// The channels to other nodes: one for each member and incarnation, made on demand. A channel is closed as soon as its node leaves
/// the view, so a call to a node that went silent fails then, and not when TCP gives up.
/// </summary>
internal sealed class PeerChannels(PeerTls tls, NetAddress own, Action<IReadOnlyList<NetAddress>, bool> seek, INodeNetwork network) : IPeers, IDisposable
{
    /// <summary>More channels than this at once are not kept: the one used longest ago is closed, and never a voter's, whose connection lasts.</summary>
    public const int MaxChannels = 64;

    /// <summary>The largest message taken from a peer. All that is long comes in parts of a few megabytes at most; what is made of one may take a hundred times as much.</summary>
    public const int MaxMessageBytes = 8 << 20;

    // Until the other's kernel has taken the connection, to give up and come again costs that node nothing.
    private static readonly TimeSpan ReachLimit = TimeSpan.FromSeconds(2);
    // The longer one is for the links to the voters, and below the 130 s of the other side.
    private static readonly TimeSpan IdleLimit = TimeSpan.FromMinutes(1), LongIdleLimit = TimeSpan.FromMinutes(2);
    // Whoever dies is found out by the flock, in less time. This finds what only a connection suffers from, such as a firewall that forgot it.
    private static readonly TimeSpan KeepAliveDelay = TimeSpan.FromSeconds(30);
    // A leader that is slow to answer is not helped by thousands who hang up and shake hands again.
    private static readonly TimeSpan KeepAliveTimeout = TimeSpan.FromSeconds(20);

    private readonly Lock _gate = new();
    private readonly Dictionary<NodeId, Peer> _peers = [];
    private GroupSnapshot? _view;
    private long _uses;
    private bool _disposed;

    /// <summary>Channels kept now.</summary>
    public int Count
    {
        get
        {
            lock (_gate)
                return _peers.Count;
        }
    }

    /// <inheritdoc/>
    public CallInvoker Connect(Member member)
    {
        Peer? stale = null;
        Peer? evicted = null;
        try
        {
            lock (_gate)
            {
                ObjectDisposedException.ThrowIf(_disposed, this);
                if (_peers.TryGetValue(member.Id, out var known))
                {
                    if (known.Incarnation == member.Incarnation && known.Address == member.Address)
                    {
                        known.LastUse = ++_uses;
                        return known.Invoker;
                    }
                    stale = known;
                    _peers.Remove(member.Id);
                }
                if (_peers.Count >= MaxChannels)
                {
                    var oldest = _peers.Where(pair => pair.Key != _view?.Leader && _view?.Voters.Contains(pair.Key) != true).MinBy(pair => pair.Value.LastUse);
                    evicted = oldest.Value;
                    _peers.Remove(oldest.Key);
                }
                var peer = Open(member);
                peer.LastUse = ++_uses;
                _peers.Add(member.Id, peer);
                return peer.Invoker;
            }
        }
        finally
        {
            stale?.Channel.Dispose();
            evicted?.Channel.Dispose();
        }
    }

    /// <inheritdoc/>
    public bool IsConnected(NodeId node)
    {
        lock (_gate)
            return _peers.GetValueOrDefault(node)?.Socket?.Connected == true;
    }

    /// <inheritdoc/>
    public Task<bool> IsSilentAsync(NetAddress address, CancellationToken cancellationToken) =>
        new SilenceProbe(network, own, TimeProvider.System).IsSilentAsync(address, cancellationToken);

    /// <inheritdoc/>
    public void Seek(IReadOnlyList<NetAddress> hosts, bool everybody) => seek(hosts, everybody);

    /// <inheritdoc/>
    public async Task<Stream> OpenBulkAsync(Member member, CancellationToken cancellationToken)
    {
        var options = tls.ClientFor(member.Id);
        options.ApplicationProtocols = [SslApplicationProtocol.Http11];
        var stream = new SslStream(await ReachAsync(member, cancellationToken));
        try
        {
            await stream.AuthenticateAsClientAsync(options, cancellationToken);
            return stream;
        }
        catch
        {
            await stream.DisposeAsync();
            throw;
        }
    }

    /// <summary>Opens a channel that is not shared; the caller disposes it.</summary>
    public (CallInvoker Invoker, IDisposable Connection) OpenSeparate(Member member)
    {
        var peer = Open(member);
        return (peer.Invoker, peer.Channel);
    }

    /// <summary>Closes the channels to all nodes that are not in <paramref name="snapshot"/>; their calls in flight fail at once.</summary>
    public void Keep(GroupSnapshot snapshot)
    {
        List<Peer> gone = [];
        lock (_gate)
        {
            _view = snapshot;
            foreach (var (id, peer) in _peers)
            {
                if (snapshot.Find(id)?.Incarnation != peer.Incarnation)
                    gone.Add(peer);
            }
            foreach (var peer in gone)
                _peers.Remove(peer.Node);
        }
        foreach (var peer in gone)
            peer.Channel.Dispose();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        List<Peer> all;
        lock (_gate)
        {
            _disposed = true;
            all = [.. _peers.Values];
            _peers.Clear();
        }
        foreach (var peer in all)
            peer.Channel.Dispose();
    }

    private Peer Open(Member member)
    {
        var pace = new DialPace();
        Peer? peer = null;
        var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            AllowAutoRedirect = false,
            UseCookies = false,
            ConnectTimeout = IPeers.TurnLimit,
            PooledConnectionIdleTimeout = _view?.Size >= Stagger.LargeFlock ? LongIdleLimit : IdleLimit,
            KeepAlivePingDelay = KeepAliveDelay,
            KeepAlivePingTimeout = KeepAliveTimeout,
            KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
            SslOptions = tls.ClientFor(member.Id),
            ConnectCallback = async (_, cancellation) =>
            {
                var stream = await DialAsync(member, pace, cancellation);
                peer!.Socket = stream.Socket;
                return stream;
            },
        };
        var channel = GrpcChannel.ForAddress($"https://{member.Address}", new GrpcChannelOptions
        {
            HttpHandler = handler,
            DisposeHttpClient = true,
            MaxReceiveMessageSize = MaxMessageBytes,
        });
        return peer = new Peer(member.Id, member.Incarnation, member.Address, channel, channel.Intercept(WriteFaultInterceptor.Instance));
    }

    private async ValueTask<NetworkStream> DialAsync(Member member, DialPace pace, CancellationToken cancellation)
    {
        TimeSpan wait;
        lock (_gate)
            wait = _view is null ? TimeSpan.Zero : pace.WaitFor(MonotonicClock.System.Now(), _view, Random.Shared.NextDouble());
        await Task.Delay(wait, cancellation);
        return await ReachAsync(member, cancellation);
    }

    private async ValueTask<NetworkStream> ReachAsync(Member member, CancellationToken cancellation)
    {
        if (ProtocolVersion.FindRefusal(member) is { } refusal)
            throw new IOException(refusal);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(ReachLimit);
        try
        {
            return new NetworkStream(await network.ConnectAsync(own, member.Address, limit.Token), ownsSocket: true);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new SocketException((int)SocketError.TimedOut);
        }
    }

    private sealed class Peer(NodeId node, uint incarnation, NetAddress address, GrpcChannel channel, CallInvoker invoker)
    {
        public NodeId Node { get; } = node;

        public uint Incarnation { get; } = incarnation;

        public NetAddress Address { get; } = address;

        public GrpcChannel Channel { get; } = channel;

        public CallInvoker Invoker { get; } = invoker;

        public long LastUse { get; set; }

        public Socket? Socket { get; set; }
    }
}
