using System.Collections.Concurrent;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Crux.Linux;

namespace Crux.Gateway;

/// <summary>The gateways of other nodes that this one knows, each with its idle tunnels.</summary>
/// <remarks>Thread-safe.</remarks>
public sealed class TunnelBook(NodeLink node, X509Certificate2 certificate)
{
    /// <summary>An idle tunnel is closed after this time.</summary>
    public static readonly TimeSpan IdleLimit = TimeSpan.FromSeconds(30);

    /// <summary>To one node. A further tunnel is closed when its connection ends.</summary>
    private const int MaxIdle = 64;

    private readonly ConcurrentDictionary<string, Known> _known = [];

    public IEnumerable<TunnelPeer> Peers => _known.Values.Select(known => known.Peer);

    public Known? Find(string id) => _known.GetValueOrDefault(id);

    public Known Add(TunnelPeer peer) =>
        _known.AddOrUpdate(
            peer.Node,
            _ => new(peer, certificate),
            (_, old) =>
            {
                if (old.Peer.Equals(peer))
                    return old;
                old.CloseIdle(long.MaxValue);
                return new(peer, certificate);
            }
        );

    /// <exception cref="IOException">One of the two daemons is away. What was known stays.</exception>
    public async Task<Known> IntroduceAsync(string id, CancellationToken cancellationToken) =>
        Add(await node.IntroduceAsync(id, cancellationToken));

    /// <summary>Closes the tunnels that have been idle too long, and forgets the nodes that have left.</summary>
    public void Sweep()
    {
        foreach (var (id, known) in _known)
        {
            var hasLeft = !node.Facts.IsTrusted(id, Libc.BootMs) && _known.TryRemove(id, out _);
            known.CloseIdle(hasLeft ? long.MaxValue : Libc.BootMs - (long)IdleLimit.TotalMilliseconds);
        }
    }

    public void CloseAll() => _known.Values.ToList().ForEach(known => known.CloseIdle(long.MaxValue));

    /// <summary>The gateway of one node.</summary>
    public sealed class Known(TunnelPeer peer, X509Certificate2 own)
    {
        private readonly List<(SocketEnd Tunnel, long SinceMs)> _idle = [];

        public TunnelPeer Peer => peer;

        public NetAddress Address { get; } = NetAddress.TryParse(peer.Address, out var address) ? address : default;

        public SslClientAuthenticationOptions Options => field ??= CreateOptions();

        /// <summary>The one that was used last; null if there is none.</summary>
        public SocketEnd? TakeIdle()
        {
            lock (_idle)
            {
                if (_idle is not [.., var (tunnel, _)])
                    return null;
                _idle.RemoveAt(_idle.Count - 1);
                return tunnel;
            }
        }

        public void KeepIdle(SocketEnd tunnel)
        {
            lock (_idle)
            {
                if (_idle.Count < MaxIdle)
                {
                    _idle.Add((tunnel, Libc.BootMs));
                    return;
                }
            }
            tunnel.Dispose();
        }

        public void CloseIdle(long beforeMs)
        {
            lock (_idle)
            {
                _idle.FindAll(it => it.SinceMs < beforeMs).ForEach(it => it.Tunnel.Dispose());
                _idle.RemoveAll(it => it.SinceMs < beforeMs);
            }
        }

        private SslClientAuthenticationOptions CreateOptions()
        {
            var options = PinnedCertificate.ClientOptions(own, shown => TunnelKey.PinOf(shown) == peer.Pin);
            // Sessions are resumed by this name.
            options.TargetHost = $"n{peer.Node}";
            return options;
        }
    }
}
