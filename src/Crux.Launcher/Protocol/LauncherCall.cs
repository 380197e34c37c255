using System.Net.Sockets;
using Crux.Contracts;
using Crux.Contracts.Instances;
using Crux.Linux;

namespace Crux.Launcher.Protocol;

/// <summary>The client's end of one call to a launcher. Every failure is an <see cref="InstanceRefusedException"/>.</summary>
public sealed class LauncherCall(NetworkStream stream) : IAsyncDisposable
{
    private CancellationTokenRegistration _ending;

    /// <summary>Connects and sends the first message.</summary>
    public static async Task<LauncherCall> OpenAsync(
        string folder,
        Request request,
        CancellationToken cancellationToken
    )
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            using (var directory = Libc.Open(folder, Libc.PathOnly))
                await socket.ConnectAsync(Wire.EndPoint(directory), cancellationToken);
            var stream = new NetworkStream(socket, ownsSocket: true);
            request.Version = Wire.Version;
            request.Protocol = ProtocolVersion.Current;
            await stream.WriteAsync(Wire.Frame(request), cancellationToken);
            return new LauncherCall(stream);
        }
        catch (Exception problem)
        {
            socket.Dispose();
            if (problem is IOException or SocketException)
                throw new InstanceRefusedException(
                    $"No launcher answers in {folder}. See 'systemctl status fulcrum-launcher'.",
                    problem
                );
            throw;
        }
    }

    /// <summary>Returns false if the launcher has closed the connection; <see cref="ReceiveAsync"/> then tells why.</summary>
    public async Task<bool> TrySendAsync(Request request, CancellationToken cancellationToken)
    {
        try
        {
            await stream.WriteAsync(Wire.Frame(request), cancellationToken);
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    /// <summary>The next reply. The exception has an inner one if the connection failed, and none if the launcher refused.</summary>
    public async Task<Reply> ReceiveAsync(CancellationToken cancellationToken)
    {
        try
        {
            var reply = await Wire.ReadAsync(Reply.Parser, stream, Wire.MaxReplyBytes, cancellationToken);
            return reply.Problem.Length == 0 ? reply : throw new InstanceRefusedException(reply.Problem);
        }
        catch (IOException problem)
        {
            throw new InstanceRefusedException("The launcher closed the connection. Try again.", problem);
        }
    }

    /// <summary>The one socket that follows a reply with "descriptors".</summary>
    public SafeSocketHandle ReceiveDescriptor()
    {
        try
        {
            return Descriptors.Receive(stream.Socket).Single();
        }
        catch (IOException problem)
        {
            throw new InstanceRefusedException("The launcher closed the connection. Try again.", problem);
        }
    }

    /// <summary>Makes the call fail once <paramref name="token"/> is cancelled, as if the launcher had closed the connection.</summary>
    public LauncherCall EndWith(CancellationToken token)
    {
        _ending = token.Register(() => stream.Socket.Shutdown(SocketShutdown.Both));
        return this;
    }

    public async ValueTask DisposeAsync()
    {
        await _ending.DisposeAsync();
        await stream.DisposeAsync();
    }
}
