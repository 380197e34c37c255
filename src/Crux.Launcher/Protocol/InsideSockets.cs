using System.Net.Sockets;
using Crux.Contracts;
using Crux.Contracts.Instances;
using Crux.Linux;

namespace Crux.Launcher.Protocol;

/// <summary>Gets sockets inside private networks from the launcher. No other way leads to a port that is not published.</summary>
public static class InsideSockets
{
    private const int LimitMs = 10_000;

    /// <param name="count">As in <see cref="SocketsCall"/>.</param>
    /// <exception cref="InstanceRefusedException">With an inner exception if the launcher can't be reached.</exception>
    public static Task<List<SafeSocketHandle>> AskAsync(string launcherFolder, string id, int count) =>
        Task.Run(() => Ask(launcherFolder, new SocketsCall { Id = id, Count = count }));

    /// <summary>Gets a socket that listens on a port of the node.</summary>
    /// <exception cref="InstanceRefusedException">The port is in use, or the launcher can't be reached.</exception>
    public static Task<Socket> ListenAsync(string launcherFolder, System.Net.IPEndPoint address) =>
        Task.Run(() => new Socket(Ask(launcherFolder, new SocketsCall { Listen = $"{address}" })[0]));

    /// <summary>The same for IPv6 alone, beside a port that an instance has published.</summary>
    /// <exception cref="InstanceRefusedException">The port is in use, or the launcher can't be reached.</exception>
    public static Task<Socket> ListenOnIpv6Async(string launcherFolder, System.Net.IPEndPoint address, bool isUdp) =>
        Task.Run(() =>
            new Socket(
                Ask(
                    launcherFolder,
                    new SocketsCall
                    {
                        Listen = $"{address}",
                        Ipv6Only = true,
                        Udp = isUdp,
                    }
                )[0]
            )
        );

    /// <summary>Gets the socket in the router to which the names of proxied services lead.</summary>
    /// <exception cref="InstanceRefusedException">There is no router, or the launcher can't be reached.</exception>
    public static Task<Socket> ListenInRouterAsync(string launcherFolder) =>
        Task.Run(() => new Socket(Ask(launcherFolder, new SocketsCall { Router = true })[0]));

    /// <summary>Connects such a socket to the instance's own address. Programs often trust callers from 127.0.0.1.</summary>
    public static async Task<Socket> ConnectAsync(
        SafeSocketHandle handle,
        NetworkState network,
        int port,
        CancellationToken cancellationToken
    )
    {
        var socket = new Socket(handle) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(System.Net.IPAddress.Parse(network.Address), port, cancellationToken);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static List<SafeSocketHandle> Ask(string launcherFolder, SocketsCall call)
    {
        try
        {
            using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            using (var folder = Libc.Open(launcherFolder, Libc.PathOnly))
                socket.Connect(Wire.EndPoint(folder));
            using var stream = new NetworkStream(socket) { ReadTimeout = LimitMs };
            stream.Write(
                Wire.Frame(
                    new Request
                    {
                        Version = Wire.Version,
                        Protocol = ProtocolVersion.Current,
                        Sockets = call,
                    }
                )
            );
            var reply = Wire.Read(Reply.Parser, stream, Wire.MaxReplyBytes);
            return reply.Descriptors ? Descriptors.Receive(socket) : throw new InstanceRefusedException(reply.Problem);
        }
        catch (Exception problem) when (problem is IOException or SocketException)
        {
            throw new InstanceRefusedException($"The launcher does not answer: {problem.Message}", problem);
        }
    }
}
