using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Crux.Launcher.Protocol;
using Crux.Linux;

namespace Crux.Gateway;

/// <summary>Serves the tunnels of the nodes whose daemon has introduced them.</summary>
/// <remarks>Thread-safe.</remarks>
/// <param name="retiring">Ends the tunnels that carry no connection.</param>
internal sealed class TunnelServer(
    NodeLink node,
    X509Certificate2 certificate,
    ConnectionGate gate,
    CancellationToken retiring,
    CancellationToken stopping
)
{
    /// <summary>A further tunnel is reset: to this node, or from one address.</summary>
    public const int MaxTunnels = 32_768,
        MaxFromOneHost = MaxTunnels / 2;

    /// <summary>A further connection to one service is refused, so that a stalled one leaves tunnels for the others.</summary>
    public const int MaxToOneService = MaxFromOneHost / 2;

    private static readonly TimeSpan HandshakeLimit = TimeSpan.FromSeconds(10),
        IdleLimit = 2 * TunnelBook.IdleLimit;

    private readonly Quota<NetAddress> _openByHost = new(MaxFromOneHost);
    private readonly Quota<string> _openByService = new(MaxToOneService);
    private readonly Lazy<SslServerAuthenticationOptions> _options = new(() =>
        PinnedCertificate.ServerOptions(certificate, shown => node.Facts.FindCaller(TunnelKey.PinOf(shown)) is not null)
    );

    /// <summary>Listens on the port after the flock's, or on a free one.</summary>
    public static Socket Listen(NetAddress address)
    {
        try
        {
            return Acceptor.Listen(address.WithPort(unchecked((ushort)(address.Port + 1))).ToEndPoint());
        }
        catch (SocketException)
        {
            return Acceptor.Listen(address.WithPort(0).ToEndPoint());
        }
    }

    public async Task AdmitAsync(Socket socket)
    {
        var host = NetAddress.From((IPEndPoint)socket.RemoteEndPoint!).WithPort(0);
        if (!node.Facts.IsCallerAt(host))
            return;
        using var place = _openByHost.TryTake(host);
        if (place is not null)
            await ServeAsync(socket, host);
        else
            node.Dropped(Acceptor.ConnectionLimit);
    }

    private static async Task<TunnelRequest> ReadRequestAsync(
        SslStream tls,
        TimeSpan time,
        CancellationToken cancellationToken
    )
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(time);
        // Without a buffer, because it may wait long.
        _ = await tls.ReadAsync(Memory<byte>.Empty, limit.Token);
        return await Wire.ReadAsync(TunnelRequest.Parser, tls, TunnelKey.MaxMessageBytes, limit.Token);
    }

    private async Task ServeAsync(Socket socket, NetAddress host)
    {
        using var tunnel = new SocketEnd(socket);
        var tls = tunnel.Encrypt();
        using (var limit = new CancellationTokenSource(HandshakeLimit))
            await tls.AuthenticateAsServerAsync(_options.Value, limit.Token);
        if (
            tls.RemoteCertificate is not X509Certificate2 shown
            || node.Facts.FindCaller(TunnelKey.PinOf(shown)) is not { } caller
        )
            return;
        var request = await ReadRequestAsync(tls, HandshakeLimit, stopping);
        while (
            node.Facts.IsTrusted(caller.Node, Libc.BootMs) && await CarryAsync(tunnel, tls, caller.Node, host, request)
        )
            request = await ReadRequestAsync(tls, IdleLimit, retiring);
    }

    // Returns whether the tunnel can carry another connection.
    private async Task<bool> CarryAsync(
        SocketEnd tunnel,
        SslStream tls,
        string from,
        NetAddress host,
        TunnelRequest request
    )
    {
        var reply = new TunnelReply { Reusable = request.Reusable };
        var service = InstanceName.TryParse(request.Instance, out var name, out _) ? name.Api : "";
        using var place = _openByService.TryTake(service);
        if (place is null)
        {
            node.Dropped(Acceptor.ConnectionLimit);
            reply.Problem = $"Its service already has {MaxToOneService} connections from other nodes there.";
            reply.Busy = true;
        }
        using var program = place is null ? null : await TryOpenAsync(from, host, request, reply);
        await tls.WriteAsync(Wire.Frame(reply), stopping);
        if (program is null)
            return request.Reusable;
        using var parts = request.Reusable ? new FramedEnd(tunnel) : null;
        return await program.JoinAsync(parts ?? (ConnectionEnd)tunnel, stopping) && request.Reusable;
    }

    private async Task<SocketEnd?> TryOpenAsync(string from, NetAddress host, TunnelRequest request, TunnelReply reply)
    {
        using var limit = new CancellationTokenSource(HandshakeLimit);
        try
        {
            return await gate.OpenAsync(from, host, request, limit.Token);
        }
        catch (Exception problem) when (problem is IOException or SocketException)
        {
            reply.Problem = problem.Message;
            reply.Gone = problem is InstanceGoneException;
            return null;
        }
    }
}
