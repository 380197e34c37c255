using System.Net.Sockets;
using Crux.Machines.Flock.Authority;
using Crux.Node.Security;
using Crux.Protos;
using Crux.Services.Operator;
using Crux.System.Load;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Crux.Node.Tests.Users;

/// <summary>A node's socket with stubs behind it. The kernel would say that all who connect are this test's user, so the test says whose they are.</summary>
internal sealed class SharedSocket : IAsyncDisposable
{
    public const uint Root = 0, Other = 61_233, Wild = 61_234;

    private readonly TemporaryDirectory _directory = new();
    private readonly LocalHost _host;
    private volatile uint _next;
    private int _connections;

    private SharedSocket(int places)
    {
        var board = new OperatorBoard(default);
        _host = new LocalHost(
            Path, LocalHost.Take(Path), places, new OperatorConnections(board, NullLoggerFactory.Instance), new OperatorGate(board, OperatorRole.Trust, OperatorRole.View, NullLoggerFactory.Instance),
            Time, NullLoggerFactory.Instance,
            services => services.AddSingleton(Reeve),
            routes =>
            {
                routes.MapGrpcService<StubReeve>();
                routes.MapGrpcService<StubHeartbeater>();
                routes.MapGrpcService<StubOperator>();
            },
            _ =>
            {
                Interlocked.Increment(ref _connections);
                return _next;
            });
    }

    public string Path => _directory["reeve.sock"];

    /// <summary>Stands still unless a test turns it: a request waits for room as long as it takes.</summary>
    public FakeTimeProvider Time { get; } = new();

    public StubReeve Reeve { get; } = new();

    /// <summary>Whose the connections are that come from now on.</summary>
    public uint Next { get => _next; set => _next = value; }

    /// <summary>How many have come so far.</summary>
    public int Connections => Volatile.Read(ref _connections);

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    public static async Task<SharedSocket> StartAsync(int places = 4_096)
    {
        var node = new SharedSocket(places);
        await node._host.StartAsync(Cancelled);
        return node;
    }

    public static async Task FindAsync(ChannelBase line) =>
        await new Reeve.ReeveClient(line).FindAsync(new FindRequest(), deadline: DateTime.UtcNow.AddSeconds(20), cancellationToken: Cancelled);

    /// <summary>Opened at once, while it is said whose it is.</summary>
    public async Task<GrpcChannel> OpenAsync(uint user)
    {
        Next = user;
        var line = LocalNode.Open(Path);
        await FindAsync(line);
        return line;
    }

    public async Task<Stream> ConnectAsync(CancellationToken cancellationToken)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await socket.ConnectAsync(new UnixDomainSocketEndPoint(Path), cancellationToken);
        return new NetworkStream(socket, ownsSocket: true);
    }

    /// <summary>A connection that has said the first words of HTTP/2.</summary>
    public async Task<Stream?> GreetAsync(CancellationToken cancellationToken)
    {
        var stream = await ConnectAsync(cancellationToken);
        await stream.WriteAsync(HostileDoor.Preface, cancellationToken);
        return stream;
    }

    public async ValueTask DisposeAsync()
    {
        await _host.AbortAsync();
        await _host.DisposeAsync();
        _directory.Dispose();
    }
}
