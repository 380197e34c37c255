using System.Net;
using System.Net.Sockets;
using Crux.Contracts.Instances;
using Crux.Launcher.Networks;
using Crux.Linux;

namespace Crux.Gateway;

/// <summary>Takes the connections that this node's instances make through <c>uses</c>, and finds out who calls what.</summary>
/// <remarks>Thread-safe.</remarks>
public sealed class UsePorts(
    NodeLink node,
    LauncherWatch launcher,
    Dialer dialer,
    Resolver resolver,
    CancellationToken stopping
)
{
    /// <summary>A further connection to one port, or from one private network, is reset.</summary>
    public const int MaxConnections = 4_096;

    /// <summary>The same for all the names that the router leads here.</summary>
    public const int MaxFromRouter = 4 * MaxConnections;

    private static readonly TimeSpan RouteLimit = TimeSpan.FromSeconds(10);
    private static readonly string ResolverAddress = $"{NetworkLayout.Resolver}:53";

    public static string CallerOf(InstanceSpec spec) => InstanceName.Parse(spec.Instance).ToString();

    /// <summary>On the machine's network, instances share a port. The uid of a connection decides where it leads.</summary>
    public Task ServeHostAsync(string address, Socket socket) => ReportingAsync(address, () =>
        {
            var user = ReservedUsers.OwnerOf(
                LoopbackUser.Of(socket) ?? throw new IOException("The caller closed it before it could be identified.")
            );
            var use = node.Facts.State.HostUses.FirstOrDefault(use => use.User == user && use.Address == address)
                ?? throw new IOException(
                    $"User {user} is not an instance that declares this port. Use 'crux connect'."
                );
            return CarryAsync(socket, use.Caller, use.Service, port: 0, use.Confined);
        });

    /// <summary>In a private network, the listener tells the caller, and the address that it has called tells the service.</summary>
    public Task ServePrivateAsync(InstanceSpec spec, Socket socket) =>
        ServeAsync(spec, RawSockets.DestinationOf(socket), socket);

    /// <summary>The router leads here the name of a service that has no address to translate it to. It vouches for the source.</summary>
    public async Task ServeRoutedAsync(Socket socket)
    {
        var source = ((IPEndPoint)socket.RemoteEndPoint!).Address.ToString();
        var destination = RawSockets.OriginalDestinationOf(socket);
        // A program may call before a snapshot shows that it runs.
        using var limit = new CancellationTokenSource(RouteLimit);
        var caller = await launcher
            .WatchAsync(limit.Token)
            .SelectMany(snapshot => snapshot.Instances)
            .FirstAsync(view => view.Spec.Address == source && view.State.Phase != InstancePhase.Stopped, limit.Token);
        await ServeAsync(caller.Spec, destination, socket);
    }

    private Task ServeAsync(InstanceSpec spec, NetAddress destination, Socket socket)
    {
        if (NetworkLayout.UseAt(spec, destination) is not { } use)
            return destination.ToString() == ResolverAddress
                ? resolver.ServeAsync(spec, socket, stopping)
                : Task.CompletedTask;
        var hasName = use.Name.Length > 0;
        var address = hasName ? $"{use.Name}:{destination.Port}" : use.Address;
        return ReportingAsync(address, () =>
            CarryAsync(socket, CallerOf(spec), use.Service, hasName ? destination.Port : 0, spec.Confined)
        );
    }

    private async Task ReportingAsync(string address, Func<Task> serve)
    {
        try
        {
            await serve();
        }
        catch (IOException problem)
        {
            node.Refused(address, problem.Message);
        }
    }

    private async Task CarryAsync(Socket socket, string caller, string service, int port, bool isConfined)
    {
        var route = node.Facts.FindRoute(caller, service) ?? await WaitForRouteAsync(caller, service);
        using var target = (await dialer.OpenAsync(caller, route, port, isConfined, stopping)).End;
        using var source = new SocketEnd(socket);
        await source.JoinAsync(target, stopping);
    }

    // A program may call before the daemon has seen that it runs.
    private async Task<Route> WaitForRouteAsync(string caller, string service)
    {
        using var limit = new CancellationTokenSource(RouteLimit);
        return await node.WatchAsync(limit.Token)
            .Select(facts => facts.FindRoute(caller, service))
            .OfType<Route>()
            .FirstAsync(limit.Token);
    }
}
