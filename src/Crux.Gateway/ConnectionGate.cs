using System.Net.Sockets;
using Crux.Launcher.Networks;
using Crux.Launcher.Protocol;

namespace Crux.Gateway;

/// <summary>Connects callers to this node's plain programs, if the trust rules allow it and the instance declares the port.</summary>
/// <remarks>Thread-safe.</remarks>
public sealed class ConnectionGate(
    NodeLink node,
    LauncherWatch launcher,
    OpenConnections open,
    DrainDriver drains,
    SpareSockets spares
)
{
    private const string Gone = "It has stopped, or is stopping.";

    private OwnPorts? _ports;

    /// <param name="from">The node that vouches for the caller.</param>
    /// <param name="host">That node's address.</param>
    /// <exception cref="IOException">The rules forbid it, or the instance is not here.</exception>
    public async Task<SocketEnd> OpenAsync(
        string from,
        NetAddress host,
        TunnelRequest request,
        CancellationToken cancellationToken
    )
    {
        if (request.Version != TunnelKey.Version || !ConnectionRules.IsCallerName(request.Caller))
            throw new IOException("The request has another version, or names no valid caller.");
        if (
            launcher.FindRunning(request.Entry) is not { } view
            || InstanceName.Parse(view.Spec.Instance).ToString() != request.Instance
        )
            throw new InstanceGoneException(Gone);
        var judged = node.Facts;
        var verdict = ConnectionRules.Judge(judged, from, request.Caller, request.Instance, request.Confined);
        node.Count(verdict);
        if (verdict.Problem.Length > 0)
            throw new IOException(verdict.Problem);
        var port = FindNamedPort(view, request)
            ?? PortMap.Reached(view.Spec, view.State.Ports, request.Port)
            ?? throw new IOException(PortMap.ExplainUnreached(view.Spec, request.Port));
        var end = await ConnectAsync(view, request.Entry, port, cancellationToken);
        if (request.Opaque)
            end.IsHttp = false;
        return open.Watch(end, from, host, IsAllowed);

        bool IsAllowed(GatewayFacts facts) =>
            (ReferenceEquals(facts.Rules, judged.Rules) && ReferenceEquals(facts.State.Peers, judged.State.Peers))
            || ConnectionRules.Judge(facts, from, request.Caller, request.Instance, request.Confined).Problem.Length
                == 0;
    }

    // Null if the request goes by number, or to the first port.
    private static int? FindNamedPort(InstanceView view, TunnelRequest request)
    {
        foreach (var name in request.PortNames.TakeWhile(name => name.Length > 0))
        {
            if (view.Spec.Ports.FirstOrDefault(port => port.Name == name && !port.Udp) is { } port)
                return PortMap.Inside(view.Spec, view.State.Ports, port);
        }
        return request.PortNames.Count == 0 || request.PortNames.Contains("")
            ? null
            : throw new IOException("It lacks the route's port.");
    }

    private async Task<SocketEnd> ConnectAsync(
        InstanceView view,
        string entry,
        int port,
        CancellationToken cancellationToken
    )
    {
        var use = drains.Begin(view.Spec.Id);
        try
        {
            // After it is counted: either this sees the stop, or the drain sees the connection.
            if (launcher.FindRunning(entry) is null)
                throw new InstanceGoneException(Gone);
            use.End = new SocketEnd(await ReachAsync(view, port, cancellationToken));
            use.End.Ended += use.Dispose;
            return use.End;
        }
        catch
        {
            use.Dispose();
            throw;
        }
    }

    private async Task<Socket> ReachAsync(InstanceView view, int port, CancellationToken cancellationToken) =>
        view.State.Network is { } network
            ? await InsideSockets.ConnectAsync(
                await spares.TakeAsync(view, cancellationToken),
                network,
                port,
                cancellationToken
            )
            : await (_ports ??= new(node.Facts.Address.ToIPAddress())).ConnectAsync(
                view.State,
                port,
                cancellationToken
            );
}
