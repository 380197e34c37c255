using System.Buffers;
using System.Net;
using System.Net.Sockets;
using Crux.Contracts.Instances;
using Crux.Launcher.Networks;
using Crux.Linux;

namespace Crux.Gateway;

/// <summary>The name server of private networks. It passes queries to a container's own servers, or to the machine's, which may be on the node's loopback.</summary>
/// <remarks>Thread-safe.</remarks>
public sealed class Resolver
{
    /// <summary>Of one instance. A further query is dropped.</summary>
    private const int MaxOpenQueries = 128;

    private const int MaxDatagramBytes = 4_096,
        MaxServers = 3,
        Port = 53,
        RereadMs = 1_000,
        ServerFailure = 2,
        Refused = 5;

    private static readonly TimeSpan ServerLimit = TimeSpan.FromSeconds(2);

    private volatile IPEndPoint[] _servers = [];
    private long _readAtMs;

    private IPEndPoint[] Servers
    {
        get
        {
            if (Libc.BootMs < Volatile.Read(ref _readAtMs))
                return _servers;
            var named = NameFiles
                .ReadLines(NameFiles.Resolver)
                .Select(NetworkLayout.WordsOf)
                .Select(words =>
                    words is ["nameserver", var text, ..] && IPAddress.TryParse(text, out var address) ? address : null
                );
            // The C library has the same default.
            _servers =
            [
                .. named
                    .OfType<IPAddress>()
                    .DefaultIfEmpty(IPAddress.Loopback)
                    .Take(MaxServers)
                    .Select(it => new IPEndPoint(it, Port)),
            ];
            Volatile.Write(ref _readAtMs, Libc.BootMs + RereadMs);
            return _servers;
        }
    }

    /// <summary>Answers on an instance's UDP socket until it is cancelled, and then finishes the open queries.</summary>
    /// <param name="spec">Returns the instance with its present names.</param>
    public async Task RunAsync(Func<InstanceSpec> spec, Socket socket, CancellationToken cancellationToken)
    {
        var open = new List<Task>();
        try
        {
            while (true)
            {
                var (query, client) = await ReceiveAsync(socket, cancellationToken);
                open.RemoveAll(task => task.IsCompleted);
                if (query.Length >= NameAnswers.HeaderBytes && open.Count < MaxOpenQueries)
                    open.Add(AnswerAsync(spec(), socket, query, client!));
            }
        }
        finally
        {
            await Task.WhenAll(open).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Passes a TCP connection to the first server that takes it.</summary>
    public async Task ForwardAsync(InstanceSpec spec, Socket client, CancellationToken cancellationToken)
    {
        foreach (var server in ServersOf(spec))
        {
            using var upstream = new SocketEnd(new Socket(server.AddressFamily, SocketType.Stream, ProtocolType.Tcp));
            using var limit = new CancellationTokenSource(ServerLimit);
            try
            {
                await upstream.Socket.ConnectAsync(server, limit.Token);
            }
            catch (Exception problem) when (ConnectionEnd.IsBreak(problem))
            {
                continue;
            }
            using var source = new SocketEnd(client);
            await source.JoinAsync(upstream, cancellationToken);
            return;
        }
    }

    private static async Task<(byte[] Query, EndPoint? Client)> ReceiveAsync(
        Socket socket,
        CancellationToken cancellationToken
    )
    {
        var buffer = ArrayPool<byte>.Shared.Rent(MaxDatagramBytes);
        try
        {
            var received = await socket.ReceiveFromAsync(buffer, new IPEndPoint(IPAddress.Any, 0), cancellationToken);
            return (buffer[..received.ReceivedBytes], received.RemoteEndPoint);
        }
        catch (SocketException problem)
            when (problem.SocketErrorCode is SocketError.MessageSize or SocketError.ConnectionRefused)
        {
            return ([], null);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    // Null if it does not answer.
    private static async Task<byte[]?> AskAsync(IPEndPoint server, byte[] query)
    {
        using var limit = new CancellationTokenSource(ServerLimit);
        try
        {
            // A socket for each query has a random port, which makes an answer hard to forge.
            using var socket = new Socket(server.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            await socket.ConnectAsync(server, limit.Token);
            await socket.SendAsync(query, limit.Token);
            var answer = new byte[MaxDatagramBytes];
            var count = await socket.ReceiveAsync(answer, limit.Token);
            return count >= NameAnswers.HeaderBytes ? answer[..count] : null;
        }
        catch (Exception problem) when (ConnectionEnd.IsBreak(problem))
        {
            return null;
        }
    }

    // A query is a way out. And this asks from the node, whose loopback is not the one that the container means.
    private IEnumerable<IPEndPoint> ServersOf(InstanceSpec spec) =>
        spec switch
        {
            { OutboundOff: true, Container.LikeDocker: true } => [],
            { Container.NameServers: { Count: > 0 } own } => own.Where(text => !NetworkLayout.IsLocal(text))
                .Select(text => new IPEndPoint(IPAddress.Parse(text), Port)),
            _ => Servers,
        };

    private async Task AnswerAsync(InstanceSpec spec, Socket socket, byte[] query, EndPoint client)
    {
        var answer = NameAnswers.For(query, spec);
        foreach (var server in answer is null ? ServersOf(spec) : [])
        {
            answer = await AskAsync(server, query) ?? answer;
            if (answer is not null && (answer[3] & 0xF) is not (ServerFailure or Refused))
                break;
        }
        if ((answer ?? NameAnswers.Failure(query)) is { } reply)
            await socket.SendToAsync(reply, client);
    }
}
