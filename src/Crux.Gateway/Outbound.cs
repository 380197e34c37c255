using System.Net.Security;
using System.Net.Sockets;

namespace Crux.Gateway;

/// <summary>Opens TLS connections from the node's address.</summary>
internal static class Outbound
{
    public static readonly TimeSpan ReachLimit = TimeSpan.FromSeconds(2);

    private const int BindWithoutPort = 24;

    /// <param name="greet">Does the handshake.</param>
    /// <exception cref="IOException">With an inner <see cref="OperationCanceledException"/> if the machine does not answer.</exception>
    public static async Task<SocketEnd> ConnectAsync(
        NetAddress own,
        NetAddress address,
        Func<SslStream, Task> greet,
        CancellationToken cancellationToken
    )
    {
        var end = new SocketEnd(new Socket(address.Family, SocketType.Stream, ProtocolType.Tcp));
        try
        {
            // The other node knows this one by its address. Without the option, each closed tunnel would hold a local port for a minute.
            end.Socket.SetRawSocketOption((int)SocketOptionLevel.IP, BindWithoutPort, BitConverter.GetBytes(1));
            end.Socket.Bind(own.WithPort(0).ToEndPoint());
            await ReachAsync(end.Socket, address, cancellationToken);
            await greet(end.Encrypt());
            return end;
        }
        catch
        {
            end.Dispose();
            throw;
        }
    }

    private static async Task ReachAsync(Socket socket, NetAddress address, CancellationToken cancellationToken)
    {
        var connecting = socket.ConnectAsync(address.ToEndPoint(), cancellationToken).AsTask();
        try
        {
            await connecting
                .WaitAsync(ReachLimit, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            // In a burst this process may be late, although the kernel has long had the answer.
            if (!connecting.IsCompleted && !socket.Poll(TimeSpan.Zero, SelectMode.SelectWrite))
                throw new OperationCanceledException($"it did not answer within {ReachLimit.TotalSeconds:0} s");
            await connecting;
        }
        catch (Exception problem) when (problem is SocketException or OperationCanceledException)
        {
            throw new IOException(
                $"TCP {address} can't be reached: {problem.Message.TrimEnd('.')}. Check that machine and its firewall.",
                problem
            );
        }
    }
}
