using System.Net.Sockets;
using System.Text;
using Crux.Linux;
using Crux.Listening;
using Crux.Node.Security;
using Crux.Node.Users;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Crux.Node;

/// <summary>
/// Serves this machine's processes on a Unix socket, guarded by file permissions; and operators from a distance, whose connections the
/// peers' port hands over, behind <see cref="OperatorGate"/>.
/// </summary>
internal sealed class LocalHost : IAsyncDisposable
{
    /// <summary>Streams that one connection may have open: every watch of a process is one, and not every language opens a second connection.</summary>
    public const int MaxStreamsPerConnection = 1_024;

    /// <summary>What a call may send ahead of what is read of it, and a connection four times that. Kestrel's own megabyte is for long wires, and a user has a thousand connections.</summary>
    private const int WindowBytes = 128 * 1024;

    private const UnixFileMode DirectoryMode = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute
        | UnixFileMode.GroupRead | UnixFileMode.GroupExecute;

    /// <summary>Connections that the kernel keeps waiting while the host is built; one more is refused.</summary>
    private const int WaitingConnections = 512;

    private const UnixFileMode SocketMode = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.GroupWrite;

    private readonly string _path;
    private readonly GrpcHost _host;

    /// <param name="places">Connections at once; more wait in the kernel.</param>
    /// <param name="userOf">Whose process is at the other end; the kernel says it, unless a test does.</param>
    public LocalHost(
        string path, Socket door, int places, OperatorConnections operators, OperatorGate gate, TimeProvider time, ILoggerFactory loggers, Action<IServiceCollection> services,
        Action<IEndpointRouteBuilder> map, Func<PeerProcess, uint>? userOf = null)
    {
        _path = Path.GetFullPath(path);
        var users = new UserGate(places, userOf ?? (process => process.User), time);
        _host = new GrpcHost(
            loggers,
            door,
            kestrel =>
            {
                kestrel.Limits.Http2.InitialStreamWindowSize = WindowBytes;
                kestrel.Limits.Http2.InitialConnectionWindowSize = 4 * WindowBytes;
                kestrel.ListenUnixSocket(_path, listen =>
                {
                    listen.Protocols = HttpProtocols.Http2;
                    listen.Use(next => connection => users.LetInAsync(connection, next));
                    listen.Use(AuthorityReader.Use);
                    listen.Use(GrpcHost.LetGo);
                });
                // crux opens TLS itself and speaks as over the socket from there on.
                kestrel.AllowAlternateSchemes = true;
                kestrel.Listen(OperatorConnections.Door, listen =>
                {
                    listen.Protocols = HttpProtocols.Http2;
                    listen.Use(GrpcHost.LetGo);
                });
            },
            provided =>
            {
                provided.Configure<SocketTransportOptions>(sockets => sockets.MaxReadBufferSize = WindowBytes);
                provided.AddSingleton<IConnectionListenerFactory>(provider =>
                    new BoundedTransport(provider.GetRequiredService<IOptions<SocketTransportOptions>>(), loggers) { UnixPlaces = new ConnectionPlaces(places) });
                provided.AddSingleton<IConnectionListenerFactory>(operators);
                provided.AddSingleton<MeteredAnswers>().AddGrpc(grpc => grpc.Interceptors.Add<MeteredAnswers>());
                services(provided);
            },
            map,
            MaxStreamsPerConnection,
            (context, next) => users.InvokeAsync(context, inner => gate.InvokeAsync(inner, next)));
    }

    /// <summary>
    /// Makes the directory (0750) where it is missing, clears a socket that a dead process left, and takes the path (0660): who connects
    /// waits until the host has started.
    /// </summary>
    /// <exception cref="NodeStartException">The socket can't be had; the message says what to do.</exception>
    public static Socket Take(string path)
    {
        path = Path.GetFullPath(path);
        if (Encoding.UTF8.GetByteCount(path) > CruxNodeOptions.MaxSocketPathBytes)
        {
            throw new NodeStartException(
                $"The socket path {path} is longer than the {CruxNodeOptions.MaxSocketPathBytes} bytes that Linux takes: choose a shorter one with --socket.");
        }
        var door = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!, DirectoryMode);
            ClearStale(path);
            door.Bind(new UnixDomainSocketEndPoint(path));
            // Before anybody can connect: whatever the umask is, others never could.
            File.SetUnixFileMode(path, SocketMode);
            door.Listen(WaitingConnections);
            return door;
        }
        catch (Exception problem)
        {
            door.Dispose();
            if (problem is IOException or UnauthorizedAccessException or SocketException)
                throw Explain(path, problem);
            throw;
        }
    }

    /// <summary>Serves who waits, and who comes.</summary>
    /// <exception cref="NodeStartException">The socket can't be served; the message says what to do.</exception>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        try
        {
            await _host.StartAsync(cancellationToken);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException or SocketException)
        {
            throw Explain(_path, problem);
        }
    }

    public Task StopAsync(CancellationToken cancellationToken) => _host.StopAsync(cancellationToken);

    public Task AbortAsync() => _host.AbortAsync();

    public ValueTask DisposeAsync() => _host.DisposeAsync();

    private static NodeStartException Explain(string path, Exception problem) => new(
        $"The socket {path} can't be opened: {problem.Message} Make its directory writable for the user that runs fulcrum, or name another with --socket.", problem);

    private static void ClearStale(string path)
    {
        if (!Path.Exists(path))
            return;
        if (!Posix.IsSocket(path))
            throw new NodeStartException($"{path} is there, and is no socket. Move it away, or name another path with --socket.");
        using var probe = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            probe.Connect(new UnixDomainSocketEndPoint(path));
        }
        catch (SocketException problem) when (problem.SocketErrorCode == SocketError.ConnectionRefused)
        {
            // Nobody listens: left behind by a process that was killed.
            File.Delete(path);
            return;
        }
        throw new NodeStartException($"Another fulcrum answers on {path}. Stop it, or name another path with --socket.");
    }
}
