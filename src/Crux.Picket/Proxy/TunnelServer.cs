using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Crux.Node.Systems;
using Crux.Picket.Protocol;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Picket.Proxy;

/// <summary>Ends other nodes' tunnels. Its port opens at the first introduction, and shakes hands only with the addresses of introduced members.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class TunnelServer(NodeContext node, TunnelKey key, ConnectionGate gate, CancellationToken stopping) : ProxyPeers.ProxyPeersBase, IDisposable
{
    /// <summary>A further tunnel is reset: to this node, or from one address.</summary>
    private const int MaxTunnels = 8_192, MaxFromOneHost = MaxTunnels / 2;

    private static readonly TimeSpan HandshakeLimit = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<ByteString, Member> _callers = [];
    private readonly ConcurrentDictionary<NetAddress, int> _openByHost = [];
    private Acceptor? _acceptor;

    public override Task<Introduction> Introduce(Introduction request, ServerCallContext context)
    {
        var view = node.View.Current;
        lock (_gate)
        {
            stopping.ThrowIfCancellationRequested();
            if (view.Find(PeerCaller.Of(context)) is not { } member || request.Pin.Length != PinnedCertificate.PinSizeBytes || _callers.GetOrAdd(request.Pin, member).Id != member.Id)
                throw new RpcException(new Status(StatusCode.FailedPrecondition, "The tunnel key is malformed, or belongs to another node."));
            foreach (var old in _callers.Where(it => it.Key != request.Pin && (it.Value.Id == member.Id || view.Find(it.Value.Id) is null)))
                _callers.TryRemove(old);
            _openByHost.TryAdd(member.Address.WithPort(0), 0);
            return Task.FromResult(new Introduction { Pin = TunnelKey.PinOf(key.Certificate), Port = (uint)(_acceptor ??= Listen()).Address.Port });
        }
    }

    public void Dispose()
    {
        lock (_gate)
            _acceptor?.Dispose();
    }

    private Acceptor Listen()
    {
        Acceptor acceptor;
        try
        {
            acceptor = new(node.Facts.Address.WithPort(unchecked((ushort)(node.Facts.Address.Port + 1))).ToEndPoint());
        }
        catch (SocketException)
        {
            acceptor = new(node.Facts.Address.WithPort(0).ToEndPoint());
        }
        var options = PinnedCertificate.ServerOptions(key.Certificate, shown => _callers.ContainsKey(TunnelKey.PinOf(shown)));
        _ = acceptor.RunAsync(MaxTunnels, socket => AdmitAsync(socket, options), stopping);
        return acceptor;
    }

    private async Task AdmitAsync(Socket socket, SslServerAuthenticationOptions options)
    {
        var host = NetAddress.From((IPEndPoint)socket.RemoteEndPoint!).WithPort(0);
        if (!_openByHost.ContainsKey(host))
            return;
        try
        {
            if (_openByHost.AddOrUpdate(host, 1, (_, open) => open + 1) <= MaxFromOneHost)
                await ServeAsync(socket, options);
        }
        finally
        {
            _openByHost.AddOrUpdate(host, 0, (_, open) => open - 1);
        }
    }

    private async Task ServeAsync(Socket socket, SslServerAuthenticationOptions options)
    {
        using var tunnel = new SocketEnd(socket);
        using var limit = new CancellationTokenSource(HandshakeLimit);
        var (tls, reply, opened) = (tunnel.Encrypt(), new TunnelReply(), default(SocketEnd));
        await tls.AuthenticateAsServerAsync(options, limit.Token);
        if (tls.RemoteCertificate is not X509Certificate2 shown || !_callers.TryGetValue(TunnelKey.PinOf(shown), out var caller) || node.View.Current.Find(caller.Id) is null)
            return;
        var request = await Wire.ReadAsync(TunnelRequest.Parser, tls, TunnelKey.MaxMessageBytes, limit.Token);
        try
        {
            opened = await gate.OpenAsync(caller.Id, request, limit.Token);
        }
        catch (Exception problem) when (problem is IOException or SocketException)
        {
            reply.Problem = problem.Message;
        }
        using var program = opened;
        await tls.WriteAsync(Wire.Frame(reply), limit.Token);
        if (program is not null)
            await tunnel.JoinAsync(program, stopping);
    }
}
