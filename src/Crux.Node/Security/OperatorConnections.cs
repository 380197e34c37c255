using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Crux.Listening;
using Crux.Machines.Flock.Authority;
using Crux.Services.Operator;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.Extensions.Logging;

namespace Crux.Node.Security;

/// <summary>
/// Hands connections that came to the peers' port with an operator's key over to the server behind the Unix socket: what nodes are
/// served and what operators are never meet in one server. Ends those whose key is an operator's no more.
/// </summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class OperatorConnections : IConnectionListenerFactory, IConnectionListenerFactorySelector, IConnectionListener
{
    /// <summary>Connections of operators at once; one more is refused.</summary>
    public const int MaxConnections = 64;

    /// <summary>Connections of one operator at once: nobody may keep the others out.</summary>
    public const int MaxOfOne = 16;

    /// <summary>The same two limits for the guests of hordes, who can't take an operator's place.</summary>
    private const int MaxOfGuests = 512, MaxOfOneGuest = 64;

    private readonly Lock _gate = new();
    private readonly HashSet<HandedConnection> _open = [];
    private readonly Channel<HandedConnection> _arriving = Channel.CreateBounded<HandedConnection>(MaxConnections + MaxOfGuests);
    private readonly OperatorBoard _board;
    private readonly OperatorReporter _reporter;

    public OperatorConnections(OperatorBoard board, ILoggerFactory loggers)
    {
        (_board, _reporter) = (board, new OperatorReporter(loggers));
        board.Changed += EndFormer;
    }

    /// <summary>Where the server behind the socket listens for them.</summary>
    public static EndPoint Door { get; } = new DoorEndPoint();

    public EndPoint EndPoint => Door;

    /// <summary>Has a connection served, and returns when it has ended.</summary>
    public async Task ServeAsync(ConnectionContext connection, Id128 key)
    {
        KeepAlive(connection);
        var handed = new HandedConnection(connection, new OperatorSession(key));
        var isGuest = IsGuest(key);
        var (most, mostOfOne) = isGuest ? (MaxOfGuests, MaxOfOneGuest) : (MaxConnections, MaxOfOne);
        bool isServed;
        lock (_gate)
            isServed = _open.Count(other => IsGuest(other.Session.Key) == isGuest) < most && _open.Count(other => other.Session.Key == key) < mostOfOne && _open.Add(handed);
        try
        {
            // Asked again, after it is known: whoever was taken back since the handshake is found by one of the two.
            if (!isServed || !_board.MayConnect(key) || !_arriving.Writer.TryWrite(handed))
            {
                connection.Abort(new ConnectionAbortedException("This node serves no more operators now."));
                return;
            }
            // The nodes of peers connect every few seconds.
            if (!isGuest || _board.Hordes?.NameOf(key) is not null)
                _reporter.Connected(_board.NameOf(key), connection.RemoteEndPoint);
            await handed.Ended;
        }
        finally
        {
            SocketClose.Then(connection, () => Forget(handed));
        }
    }

    public bool CanBind(EndPoint endpoint) => ReferenceEquals(endpoint, Door);

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default) => ValueTask.FromResult<IConnectionListener>(this);

    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
    {
        try
        {
            return await _arriving.Reader.ReadAsync(cancellationToken);
        }
        catch (ChannelClosedException)
        {
            return null;
        }
    }

    public ValueTask UnbindAsync(CancellationToken cancellationToken = default)
    {
        _arriving.Writer.TryComplete();
        _board.Changed -= EndFormer;
        return ValueTask.CompletedTask;
    }

    public ValueTask DisposeAsync() => UnbindAsync();

    // Who watches may hear nothing for days, and say nothing either: a machine that is gone must not keep its place.
    private static void KeepAlive(ConnectionContext connection)
    {
        if (connection.Features.Get<IConnectionSocketFeature>()?.Socket is not { ProtocolType: ProtocolType.Tcp } socket)
            return;
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 45);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 5);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, 3);
    }

    private bool IsGuest(Id128 key) => _board.RoleOf(key) == OperatorRole.None;

    private void Forget(HandedConnection connection)
    {
        lock (_gate)
            _open.Remove(connection);
    }

    private void EndFormer()
    {
        List<HandedConnection> former;
        lock (_gate)
            former = [.. _open.Where(connection => !_board.MayConnect(connection.Session.Key))];
        foreach (var connection in former)
        {
            connection.Abort(new ConnectionAbortedException("The key is no operator's any more."));
            _reporter.Ended(_board.NameOf(connection.Session.Key));
        }
    }

    private sealed class DoorEndPoint : EndPoint
    {
        public override string ToString() => "operators";
    }
}
