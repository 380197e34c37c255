using System.Collections.Concurrent;
using System.Net.Security;
using Crux.Linux;
using Crux.Protos;
using Grpc.Core;

namespace Crux.Gateway;

/// <summary>Opens a connection to the best instance of a service, and tries the next if that fails.</summary>
/// <remarks>Thread-safe.</remarks>
public sealed class Dialer(
    NodeLink node,
    ConnectionGate gate,
    TunnelClient tunnels,
    CallerIdentity identity,
    OpenConnections open
)
{
    /// <summary>With more, all are forgotten and tried again.</summary>
    private const int MaxGone = 4_096;

    private static readonly TimeSpan AttemptLimit = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<(string Node, string Entry), bool> _gone = [];

    /// <param name="port">The port that the caller has called by name; 0 for the instance's first.</param>
    /// <param name="isConfined">As in the caller's spec.</param>
    /// <exception cref="IOException">No instance can be reached; the message says why.</exception>
    public async Task<(ConnectionEnd End, RouteEntry Entry)> OpenAsync(
        string caller,
        Route route,
        int port,
        bool isConfined,
        CancellationToken cancellationToken
    )
    {
        string? first = null;
        foreach (
            var entry in Routes.InOrderOfTrying(
                route,
                entry => _gone.ContainsKey((entry.Node, entry.Id)),
                Random.Shared,
                () => Libc.BootMs
            )
        )
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            limit.CancelAfter(AttemptLimit);
            try
            {
                var request = RequestOf(caller, entry);
                request.Port = port;
                request.Confined = isConfined;
                return (await OpenAsync(entry, request, limit.Token), entry);
            }
            catch (Exception problem)
                when (ConnectionEnd.IsBreak(problem) && !cancellationToken.IsCancellationRequested)
            {
                var reason = limit.IsCancellationRequested
                    ? "It did not answer in time."
                    : (problem as RpcException)?.Status.Detail ?? problem.Message;
                if (entry.VanishedBootMs == 0)
                    first ??= $"{entry.Instance} on {entry.NodeName}: {reason}";
                if (problem is InstanceGoneException)
                    NoteGone(entry);
            }
        }
        var name = Selector.Parse(route.Service).Name;
        throw new IOException(first ?? $"No instance of {name} serves. See 'crux lookup {name}'.");
    }

    /// <summary>Whether a connection leads to the listener of the Crux library, which speaks HTTP/2 only.</summary>
    public static bool IsDirect(RouteEntry entry, IReadOnlyList<string> portNames) =>
        !entry.KeyHash.IsEmpty && portNames is [] or ["", ..];

    /// <summary>Opens a connection to one instance. It may fail with any exception of <see cref="ConnectionEnd.IsBreak"/>.</summary>
    /// <param name="portNames">As in <see cref="TunnelRequest.PortNames"/>.</param>
    /// <param name="isOpaque">As in <see cref="TunnelRequest.Opaque"/>.</param>
    public Task<ConnectionEnd> OpenAsync(
        string caller,
        RouteEntry entry,
        IReadOnlyList<string> portNames,
        bool isOpaque,
        CancellationToken cancellationToken
    )
    {
        var request = RequestOf(caller, entry);
        request.PortNames.AddRange(portNames);
        request.Opaque = isOpaque;
        return OpenAsync(entry, request, cancellationToken);
    }

    private static TunnelRequest RequestOf(string caller, RouteEntry entry) =>
        new()
        {
            Version = TunnelKey.Version,
            Caller = caller,
            Entry = entry.Id,
            Instance = entry.Instance,
            Reusable = true,
        };

    private void NoteGone(RouteEntry entry)
    {
        if (_gone.Count >= MaxGone)
            _gone.Clear();
        _gone[(entry.Node, entry.Id)] = true;
    }

    private async Task<ConnectionEnd> OpenAsync(
        RouteEntry entry,
        TunnelRequest request,
        CancellationToken cancellationToken
    )
    {
        var facts = node.Facts;
        if (!facts.IsTrusted(entry.Node, Libc.BootMs))
            throw new IOException("Its node has left the flock.");
        if (IsDirect(entry, request.PortNames))
            return await OpenDirectAsync(request.Caller, entry, request.Confined, cancellationToken);
        return entry.Node == facts.State.Node
            ? await gate.OpenAsync(entry.Node, facts.Address, request, cancellationToken)
            : await tunnels.OpenAsync(entry, request, cancellationToken);
    }

    // A service with the Crux library has its own TLS and its own rules.
    private async Task<SocketEnd> OpenDirectAsync(
        string caller,
        RouteEntry entry,
        bool isConfined,
        CancellationToken cancellationToken
    )
    {
        if (FindMissingRule(node.Facts) is { } missing)
            throw new IOException(missing);
        _ = NetAddress.TryParse(entry.Address, out var address);
        IdentityStatement? statement = null;
        var end = await Outbound.ConnectAsync(node.Facts.Address, address, GreetAsync, cancellationToken);
        return open.Watch(end, entry.Node, address, facts =>
            !ConnectionRules.IsRevoked(facts, entry.Node, statement!) && FindMissingRule(facts) is null
        );

        string? FindMissingRule(GatewayFacts facts) =>
            isConfined ? ConnectionRules.FindMissingRule(facts, caller, entry.Instance) : null;

        async Task GreetAsync(SslStream tls) =>
            statement = await identity.AuthenticateAsync(tls, caller, entry, cancellationToken);
    }
}
