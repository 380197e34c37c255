using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Crux.Gateway;
using Crux.Node;
using Crux.Node.Bootstrap;
using Crux.Node.Systems;

namespace Crux.Picket.Dns;

/// <summary>Answers queries for the domain <c>crux</c> on a loopback address, if the node's settings name one.</summary>
public sealed class DnsSystem(NodeContext node) : INodeSystem, IDisposable
{
    /// <summary>A further TCP connection is reset.</summary>
    private const int MaxConnections = 128;

    private static readonly TimeSpan IdleLimit = TimeSpan.FromSeconds(10);

    private readonly DnsNames _names = new(node.Reeve, node.Facts.Group, () => node.Operators.Hordes);
    private readonly (Socket Udp, Acceptor Tcp)? _ports = string.IsNullOrEmpty(node.Options.Dns)
        ? null
        : Listen(node.Options.Dns);

    /// <summary>Throws the <see cref="NodeStartException"/> that a start with these settings would. It opens the port for a moment.</summary>
    public static void CheckSettings(CruxNodeOptions options)
    {
        if (string.IsNullOrEmpty(options.Dns))
            return;
        var (udp, tcp) = Listen(options.Dns);
        udp.Dispose();
        tcp.Dispose();
    }

    /// <inheritdoc/>
    public IAsyncEnumerable<Standing> FollowBootAsync(CancellationToken cancellationToken) =>
        new[] { _ports is null ? Standing.Idle : Standing.Done }.ToAsyncEnumerable();

    /// <inheritdoc/>
    public async Task RunAsync(CancellationToken stopping)
    {
        if (_ports is not var (udp, tcp))
            return;
        using (udp)
        using (tcp)
        {
            var datagrams = Task.Factory.StartNew(
                () => ServeDatagrams(udp, stopping),
                stopping,
                TaskCreationOptions.LongRunning,
                TaskScheduler.Default
            );
            await await Task.WhenAny(
                datagrams,
                tcp.RunAsync(MaxConnections, socket => ServeAsync(socket, stopping), stopping)
            );
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _ports?.Udp.Dispose();
        _ports?.Tcp.Dispose();
    }

    private static (Socket, Acceptor) Listen(string text)
    {
        if (!NetAddress.TryParse(text, out var address) || address is not { IsLoopback: true, Port: > 0 })
            throw new NodeStartException(
                $"--dns needs a loopback address and a port, such as 127.0.0.1:8600, and '{text}' is not one."
            );
        Socket? udp = null;
        try
        {
            udp = new Socket(address.Family, SocketType.Dgram, ProtocolType.Udp);
            udp.Bind(address.ToEndPoint());
            return (udp, new Acceptor(address.ToEndPoint()));
        }
        catch (SocketException problem)
        {
            udp?.Dispose();
            throw new NodeStartException(
                $"DNS can't listen on {address}: {problem.Message}. Give --dns a free port from 1024 up; 'ss -tulpn' shows those in use.",
                problem
            );
        }
    }

    private static async Task AnswerLaterAsync(
        Socket udp,
        byte[] request,
        DnsQuery query,
        ValueTask<DnsTargets> finding,
        EndPoint client
    )
    {
        var (targets, answer) = (await finding, new byte[DnsWriter.MaxDatagramBytes]);
        udp.SendTo(answer.AsSpan(0, DnsWriter.Write(request, query, targets, answer, isDatagram: true)), client);
    }

    private void ServeDatagrams(Socket udp, CancellationToken stopping)
    {
        var (buffer, answer, client) = (
            new byte[DnsWriter.MaxDatagramBytes],
            new byte[DnsWriter.MaxDatagramBytes],
            new SocketAddress(udp.AddressFamily)
        );
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                var request = buffer.AsSpan(0, udp.ReceiveFrom(buffer, SocketFlags.None, client));
                if (DnsQuery.Read(request) is not { } query)
                    continue;
                var finding = _names.FindAsync(query, stopping);
                if (finding.IsCompleted)
                    udp.SendTo(
                        answer.AsSpan(0, DnsWriter.Write(request, query, finding.Result, answer, isDatagram: true)),
                        SocketFlags.None,
                        client
                    );
                else
                    _ = AnswerLaterAsync(udp, request.ToArray(), query, finding, udp.LocalEndPoint!.Create(client));
            }
            catch (SocketException)
            {
                // The client asks again.
            }
        }
    }

    private async Task ServeAsync(Socket socket, CancellationToken stopping)
    {
        await using var stream = new NetworkStream(socket, ownsSocket: true);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        var frame = new byte[sizeof(ushort) + ushort.MaxValue];
        for (
            limit.CancelAfter(IdleLimit);
            await stream.ReadAtLeastAsync(frame.AsMemory(0, 2), 2, throwOnEndOfStream: false, limit.Token) == 2;
            limit.CancelAfter(IdleLimit)
        )
        {
            var request = new byte[BinaryPrimitives.ReadUInt16BigEndian(frame)];
            await stream.ReadExactlyAsync(request, limit.Token);
            if (DnsQuery.Read(request) is not { } query)
                return;
            var targets = await _names.FindAsync(query, limit.Token);
            var length = DnsWriter.Write(request, query, targets, frame.AsSpan(2), isDatagram: false);
            BinaryPrimitives.WriteUInt16BigEndian(frame, (ushort)length);
            await stream.WriteAsync(frame.AsMemory(0, 2 + length), limit.Token);
        }
    }
}
