using System.Collections.Concurrent;
using System.Net.Security;
using System.Net.Sockets;
using Crux.Machines.Registry;
using Crux.Node.Systems;
using Crux.Picket.Discovery;
using Crux.Picket.Protocol;
using Crux.Services.Hordes;
using Grpc.Core;

namespace Crux.Picket.Proxy;

/// <summary>Opens a connection to the best instance of a service, and tries the next if that fails.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class Dialer(NodeContext node, TunnelKey key, ConnectionGate gate) : IDisposable
{
    private const int MaxAttempts = 4, BindWithoutPort = 24;

    /// <summary>With more, all are forgotten and introduced again.</summary>
    private const int MaxKnownNodes = 1_024;

    private static readonly TimeSpan ReachLimit = TimeSpan.FromSeconds(2), AttemptLimit = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<NodeId, TunnelPort> _known = [];
    private readonly Lazy<CallerIdentity> _identity = new(() => new CallerIdentity(node));

    /// <exception cref="IOException">No instance can be reached; the message says why.</exception>
    public async Task<(SocketEnd End, ServiceEntry Entry)> OpenAsync(string caller, Selector service, CancellationToken cancellationToken)
    {
        string? first = null;
        var query = new HordeQuery(node.Facts.Group, HordeNames.HordeOf(caller), service);
        foreach (var entry in Offers.InOrderOfTrying((await query.FindAsync(node.Reeve, cancellationToken)).Ranked, Random.Shared).Take(MaxAttempts))
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            limit.CancelAfter(AttemptLimit);
            var request = new TunnelRequest { Version = TunnelKey.Version, Caller = caller, Entry = entry.InstanceId, Instance = entry.Instance.ToString() };
            try
            {
                return (await (!entry.KeyHash.IsNone ? OpenDirectAsync(caller, entry, limit.Token)
                    : entry.Node == node.Facts.Id ? gate.OpenAsync(entry.Node, request, limit.Token)
                    : OpenTunnelAsync(entry.Node, request, limit.Token)), entry);
            }
            catch (Exception problem) when (ConnectionEnd.IsBreak(problem) && !cancellationToken.IsCancellationRequested)
            {
                first ??= $"{entry.Instance} on {entry.NodeName}: {(limit.IsCancellationRequested ? "It did not answer in time." : (problem as RpcException)?.Status.Detail ?? problem.Message)}";
            }
        }
        throw new IOException(first ?? $"No instance of {service.Name} serves. See 'crux lookup {service.Name}'.");
    }

    public void Dispose()
    {
        if (_identity.IsValueCreated)
            _identity.Value.Dispose();
    }

    private async Task<SocketEnd> OpenDirectAsync(string caller, ServiceEntry entry, CancellationToken cancellationToken)
    {
        var (end, statement) = await ConnectAsync(entry.Address, tls => _identity.Value.AuthenticateAsync(tls, caller, entry, cancellationToken), cancellationToken);
        return gate.Guard(end, () => node.View.Current.Find(entry.Node) is not null && !node.Rules.Current.Set.Bans.Any(
            ban => ban.Node == entry.Node && ban.To.Length == 0 && statement.Also.Prepend(statement.Service).Contains(ban.Service) && (ban.IsForGood || statement.Acknowledged < ban.Since)));
    }

    private async Task<SocketEnd> OpenTunnelAsync(NodeId target, TunnelRequest request, CancellationToken cancellationToken)
    {
        var (end, reply) = await RequestAsync(node.View.Current.Find(target) ?? throw new IOException("Its node has left the flock."), request, cancellationToken);
        if (reply.Problem.Length == 0)
            return gate.Guard(end, () => node.View.Current.Find(target) is not null);
        end.Dispose();
        throw new IOException(reply.Problem);
    }

    private async Task<(SocketEnd, TunnelReply)> RequestAsync(Member member, TunnelRequest request, CancellationToken cancellationToken)
    {
        try
        {
            if (_known.TryGetValue(member.Id, out var known))
                return await AskAsync(known);
        }
        catch (Exception problem) when (ConnectionEnd.IsBreak(problem) && problem.InnerException is not OperationCanceledException)
        {
            // Its daemon may have restarted, with a new key.
        }
        var theirs = await new ProxyPeers.ProxyPeersClient(node.Peers.Connect(member)).IntroduceAsync(new() { Pin = TunnelKey.PinOf(key.Certificate) }, cancellationToken: cancellationToken);
        var options = PinnedCertificate.ClientOptions(key.Certificate, shown => TunnelKey.PinOf(shown) == theirs.Pin);
        // Sessions are resumed by this name.
        options.TargetHost = $"n{member.Id}";
        if (_known.Count >= MaxKnownNodes)
            _known.Clear();
        return await AskAsync(_known[member.Id] = new TunnelPort((ushort)theirs.Port, options));

        Task<(SocketEnd, TunnelReply)> AskAsync(TunnelPort port) => ConnectAsync(member.Address.WithPort(port.Number), async tls =>
        {
            await tls.AuthenticateAsClientAsync(port.Options, cancellationToken);
            await tls.WriteAsync(Wire.Frame(request), cancellationToken);
            return await Wire.ReadAsync(TunnelReply.Parser, tls, TunnelKey.MaxMessageBytes, cancellationToken);
        }, cancellationToken);
    }

    private async Task<(SocketEnd, T)> ConnectAsync<T>(NetAddress address, Func<SslStream, Task<T>> greet, CancellationToken cancellationToken)
    {
        var end = new SocketEnd(new Socket(address.Family, SocketType.Stream, ProtocolType.Tcp));
        try
        {
            // The other node knows this one by its address. Without the option, each closed tunnel would hold a local port for a minute.
            end.Socket.SetRawSocketOption((int)SocketOptionLevel.IP, BindWithoutPort, BitConverter.GetBytes(1));
            end.Socket.Bind(node.Facts.Address.WithPort(0).ToEndPoint());
            await ReachAsync(end.Socket, address, cancellationToken);
            return (end, await greet(end.Encrypt()));
        }
        catch
        {
            end.Dispose();
            throw;
        }
    }

    private static async Task ReachAsync(Socket socket, NetAddress address, CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(ReachLimit);
        try
        {
            await socket.ConnectAsync(address.ToEndPoint(), limit.Token);
        }
        catch (Exception problem) when (problem is SocketException or OperationCanceledException)
        {
            throw new IOException($"TCP {address} can't be reached. Check that machine and its firewall.", problem);
        }
    }

    private sealed record TunnelPort(ushort Number, SslClientAuthenticationOptions Options);
}
