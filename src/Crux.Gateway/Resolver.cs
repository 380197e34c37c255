using System.Buffers;
using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Crux.Contracts.Instances;
using Crux.Launcher.Networks;
using Crux.Linux;

namespace Crux.Gateway;

/// <summary>The name server of private networks. It passes queries to a container's own servers, or to the machine's, which may be on the node's loopback.</summary>
/// <remarks>Thread-safe.</remarks>
public sealed class Resolver(NodeLink node)
{
    /// <summary>The name under which dropped queries are counted.</summary>
    public const string QueryLimit = "name-queries";

    /// <summary>The queries of one instance that wait for other name servers. A further one fails at once.</summary>
    private const int MaxOpenQueries = 4_096;

    private const int MaxMessageBytes = ushort.MaxValue,
        MaxServers = 3,
        Port = 53,
        RereadMs = 1_000,
        ServerFailure = 2,
        Refused = 5;

    private static readonly TimeSpan ServerLimit = TimeSpan.FromSeconds(2),
        IdleLimit = TimeSpan.FromMinutes(2);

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
        var counted = RawSockets.CountDrops(socket);
        try
        {
            while (true)
            {
                var (query, client) = await ReceiveAsync(socket, cancellationToken);
                var drops = RawSockets.CountDrops(socket);
                node.Dropped(QueryLimit, drops - counted);
                counted = drops;
                open.RemoveAll(task => task.IsCompleted);
                if (query.Length >= NameAnswers.HeaderBytes)
                    open.Add(AnswerAsync(spec(), socket, query, client!, mayAsk: open.Count < MaxOpenQueries));
            }
        }
        finally
        {
            await Task.WhenAll(open).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Answers the queries of one TCP connection, in turn.</summary>
    public async Task ServeAsync(InstanceSpec spec, Socket client, CancellationToken cancellationToken)
    {
        await using var stream = new NetworkStream(client, ownsSocket: true);
        while (true)
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            limit.CancelAfter(IdleLimit);
            var query = await ReadAsync(stream, limit.Token);
            var answer = NameAnswers.For(query, new(spec, node.Facts), MaxMessageBytes)
                ?? await AskServersAsync(spec, query, SocketType.Stream);
            if (answer is null)
                return;
            await stream.WriteAsync(Frame(answer), limit.Token);
        }
    }

    private static byte[] Frame(byte[] message) => [(byte)(message.Length >> 8), (byte)message.Length, .. message];

    private static async Task<byte[]> ReadAsync(Stream stream, CancellationToken cancellationToken)
    {
        var length = new byte[sizeof(ushort)];
        await stream.ReadExactlyAsync(length, cancellationToken);
        var message = new byte[BinaryPrimitives.ReadUInt16BigEndian(length)];
        await stream.ReadExactlyAsync(message, cancellationToken);
        // As for a datagram.
        await Task.Yield();
        return message;
    }

    private static async Task<(byte[] Message, EndPoint? Sender)> ReceiveAsync(
        Socket socket,
        CancellationToken cancellationToken
    )
    {
        // Without a buffer, because it may wait long.
        await socket.ReceiveAsync(Memory<byte>.Empty, SocketFlags.Peek, cancellationToken);
        // A flood of queries must not keep the thread that waits for the events of other sockets.
        await Task.Yield();
        var buffer = ArrayPool<byte>.Shared.Rent(MaxMessageBytes);
        try
        {
            var received = await socket.ReceiveFromAsync(buffer, socket.LocalEndPoint!, cancellationToken);
            return (buffer[..received.ReceivedBytes], received.RemoteEndPoint);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    // Null if it does not answer.
    private static async Task<byte[]?> AskAsync(IPEndPoint server, byte[] query, SocketType kind)
    {
        using var limit = new CancellationTokenSource(ServerLimit);
        try
        {
            // A socket for each query has a random port, which makes an answer hard to forge.
            using var socket = new Socket(server.AddressFamily, kind, ProtocolType.Unspecified);
            await socket.ConnectAsync(server, limit.Token);
            await socket.SendAsync(kind == SocketType.Stream ? Frame(query) : query, limit.Token);
            var answer =
                kind == SocketType.Stream
                    ? await ReadAsync(new NetworkStream(socket), limit.Token)
                    : (await ReceiveAsync(socket, limit.Token)).Message;
            return answer.Length >= NameAnswers.HeaderBytes ? answer : null;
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

    private async Task<byte[]?> AskServersAsync(InstanceSpec spec, byte[] query, SocketType kind)
    {
        byte[]? answer = null;
        foreach (var server in ServersOf(spec))
        {
            answer = await AskAsync(server, query, kind) ?? answer;
            if (answer is not null && (answer[3] & 0xF) is not (ServerFailure or Refused))
                break;
        }
        return answer ?? NameAnswers.Failure(query);
    }

    // The flock's own names are answered also while other servers hang.
    private async Task AnswerAsync(InstanceSpec spec, Socket socket, byte[] query, EndPoint client, bool mayAsk)
    {
        var answer = NameAnswers.For(query, new(spec, node.Facts));
        if (answer is null && !mayAsk)
            node.Dropped(QueryLimit);
        answer ??= mayAsk ? await AskServersAsync(spec, query, SocketType.Dgram) : NameAnswers.Failure(query);
        if (answer is not null)
            await socket.SendToAsync(answer, client);
    }
}
