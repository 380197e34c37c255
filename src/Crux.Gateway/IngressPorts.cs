using System.Net;
using System.Net.Sockets;
using Crux.Contracts.Instances;
using Crux.Launcher.Protocol;
using Google.Protobuf.Collections;

namespace Crux.Gateway;

/// <summary>Keeps the ports of the ingress open while the node serves routes.</summary>
/// <remarks>Not thread-safe.</remarks>
internal sealed class IngressPorts(ListenerTable table, string launcherFolder, Func<Task<HttpSide>> start)
{
    /// <summary>A further connection to one port is reset.</summary>
    private const int MaxConnections = 16_384;

    /// <summary>Null until the node serves routes.</summary>
    public HttpSide? Side { get; private set; }

    /// <summary>Returns the names of its listeners, and adds to <paramref name="listening"/> why any is not open.</summary>
    public async Task<List<string>> UpdateAsync(GatewayFacts facts, OpenListeners listening)
    {
        if (facts.State.Ingress is not { HttpPort: > 0 } ingress)
            return [];
        var side = Side ??= await start();
        // The daemon takes the report of these listeners as proof that new guards hold.
        side.CatchUp();
        // Nodes on loopback share a machine, and each has only its own address.
        var own = facts.Address.ToIPAddress();
        var host =
            IPAddress.IsLoopback(own) ? own
            : Socket.OSSupportsIPv6 ? IPAddress.IPv6Any
            : IPAddress.Any;
        var names = new List<string>();
        foreach (var (port, isTls) in ((int, bool)[])[(ingress.HttpPort, false), (ingress.HttpsPort, true)])
        {
            names.Add($"ingress {(isTls ? "https" : "http")} {port}");
            await table.EnsureAsync(
                names[^1],
                () => OpenAsync(new IPEndPoint(host, port), listening.IngressProblems),
                (sockets, token) =>
                    table.AcceptAsync(sockets[0], MaxConnections, socket => side.ServeAsync(socket, isTls), token)
            );
        }
        listening.IngressPorts.AddRange([ingress.HttpPort, ingress.HttpsPort]);
        side.LacksPort = listening.IngressProblems.Count > 0;
        // One of these that is taken leaves the other routes as they are.
        foreach (var port in ingress.TcpPorts)
        {
            names.Add($"ingress tcp {port}");
            var isOpen = await table.EnsureAsync(
                names[^1],
                () => OpenAsync(new IPEndPoint(host, port), listening.TcpProblems),
                (sockets, token) =>
                    table.AcceptAsync(sockets[0], MaxConnections, socket => side.ServeTcpAsync(socket, port), token)
            );
            if (isOpen)
                listening.TcpPorts.Add(port);
        }
        return names;
    }

    private async Task<Socket[]> OpenAsync(IPEndPoint address, RepeatedField<string> problems)
    {
        try
        {
            return [await InsideSockets.ListenAsync(launcherFolder, address)];
        }
        catch (InstanceRefusedException problem)
        {
            problems.Add(problem.Message);
            throw;
        }
    }
}
