using Crux.Launcher.Protocol;

namespace Crux.Gateway;

/// <summary>Opens connections to plain programs on other nodes. It uses an idle tunnel if there is one.</summary>
/// <remarks>Thread-safe.</remarks>
public sealed class TunnelClient(NodeLink node, TunnelBook book, OpenConnections open)
{
    /// <exception cref="IOException">The node can't be reached, or refuses.</exception>
    public async Task<ConnectionEnd> OpenAsync(
        RouteEntry entry,
        TunnelRequest request,
        CancellationToken cancellationToken
    )
    {
        var (peer, tunnel, reply) = await RequestAsync(entry, request, cancellationToken);
        if (reply.Problem.Length == 0)
            return open.Watch<ConnectionEnd>(
                reply.Reusable ? new FramedEnd(tunnel, peer.KeepIdle) : tunnel,
                entry.Node,
                peer.Address
            );
        if (reply.Reusable)
            peer.KeepIdle(tunnel);
        else
            tunnel.Dispose();
        throw reply switch
        {
            { Gone: true } => new InstanceGoneException(reply.Problem),
            { Busy: true } => new ServiceBusyException(reply.Problem),
            _ => new IOException(reply.Problem),
        };
    }

    private static async Task<TunnelReply> AskAsync(
        SocketEnd tunnel,
        TunnelRequest request,
        CancellationToken cancellationToken
    )
    {
        try
        {
            await tunnel.Tls.WriteAsync(Wire.Frame(request), cancellationToken);
            return await Wire.ReadAsync(TunnelReply.Parser, tunnel.Tls, TunnelKey.MaxMessageBytes, cancellationToken);
        }
        catch
        {
            tunnel.Dispose();
            throw;
        }
    }

    // Null if the tunnel has broken while it was idle. No byte of the connection has been sent, so it is safe to try again.
    private static async Task<TunnelReply?> TryAskIdleAsync(
        SocketEnd tunnel,
        TunnelRequest request,
        CancellationToken cancellationToken
    )
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(Outbound.ReachLimit);
        try
        {
            return await AskAsync(tunnel, request, limit.Token);
        }
        catch (Exception problem) when (ConnectionEnd.IsBreak(problem) && !cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }

    private async Task<(TunnelBook.Known, SocketEnd, TunnelReply)> RequestAsync(
        RouteEntry entry,
        TunnelRequest request,
        CancellationToken cancellationToken
    )
    {
        try
        {
            if (book.Find(entry.Node) is { } known)
                return await RequestAsync(known, entry, request, cancellationToken);
        }
        catch (Exception problem)
            when (ConnectionEnd.IsBreak(problem) && problem.InnerException is not OperationCanceledException)
        {
            // Its gateway may be restarting, or have a new key, or have forgotten this node's.
        }
        return await RequestAsync(
            await book.IntroduceAsync(entry.Node, cancellationToken),
            entry,
            request,
            cancellationToken
        );
    }

    private async Task<(TunnelBook.Known, SocketEnd, TunnelReply)> RequestAsync(
        TunnelBook.Known peer,
        RouteEntry entry,
        TunnelRequest request,
        CancellationToken cancellationToken
    )
    {
        if (peer.TakeIdle() is { } idle)
        {
            if (await TryAskIdleAsync(idle, request, cancellationToken) is { } reply)
                return (peer, idle, reply);
            peer.CloseIdle(long.MaxValue);
        }
        var tunnel = await Outbound.ConnectAsync(
            node.Facts.Address,
            peer.Address,
            tls => tls.AuthenticateAsClientAsync(peer.Options, cancellationToken),
            cancellationToken
        );
        return (peer, tunnel, await AskAsync(tunnel, request, cancellationToken));
    }
}
