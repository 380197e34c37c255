using System.Net.Sockets;
using Crux.Launcher.Protocol;
using Crux.Linux;

namespace Crux.Gateway;

/// <summary>The folder that a node shares with its gateway. Only the node's user may enter it.</summary>
public sealed class GatewayFolder(string path)
{
    /// <summary>The version of <c>gateway.proto</c>. A new field does not change it.</summary>
    public const uint Version = 1;

    /// <summary>A longer message ends the connection. The trust rules alone may take 8 MiB.</summary>
    public const int MaxMessageBytes = 32 << 20;

    public const string NodeSocket = "node.sock",
        GatewaySocket = "gateway.sock";

    public string Root => path;

    /// <summary>The gateway's private key, as PKCS #8. The number is the format's version.</summary>
    public string KeyFile => Path.Combine(path, "key1");

    /// <summary>Listens, and takes the name from any earlier listener.</summary>
    public Socket Listen(string name)
    {
        // When .NET closes a socket, it deletes the path to which that was bound. A successor may still listen there.
        var temporary = $"{Guid.NewGuid():n}.tmp";
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            using (var folder = Libc.Open(path, Libc.PathOnly))
                socket.Bind(Wire.EndPoint(folder, temporary));
            socket.Listen();
            File.Move(Path.Combine(path, temporary), Path.Combine(path, name), overwrite: true);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Null if nobody listens.</summary>
    public async Task<NetworkStream?> TryConnectAsync(string name, CancellationToken cancellationToken)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            using (var folder = Libc.Open(path, Libc.PathOnly))
                await socket.ConnectAsync(Wire.EndPoint(folder, name), cancellationToken);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch (Exception problem) when (problem is IOException or SocketException)
        {
            socket.Dispose();
            return null;
        }
    }
}
