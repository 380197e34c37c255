using System.Net.Sockets;

namespace Crux.Gateway;

/// <summary>Tells a dead machine from one whose daemon is away.</summary>
public static class MachineProbe
{
    private const int MaxProbes = 2;

    private static readonly TimeSpan ProbeLimit = TimeSpan.FromSeconds(2);

    /// <summary>A machine whose daemon is not running still refuses the connection.</summary>
    public static async Task<bool> AnswersAsync(NetAddress address, CancellationToken stopping)
    {
        for (var probes = 0; probes < MaxProbes; probes++)
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(stopping);
            limit.CancelAfter(ProbeLimit);
            try
            {
                using var socket = new Socket(address.Family, SocketType.Stream, ProtocolType.Tcp);
                await socket.ConnectAsync(address.ToEndPoint(), limit.Token);
                return true;
            }
            catch (SocketException problem)
                when (problem.SocketErrorCode is SocketError.ConnectionRefused or SocketError.TooManyOpenSockets)
            {
                return true;
            }
            catch (Exception problem) when (problem is SocketException or OperationCanceledException)
            {
                stopping.ThrowIfCancellationRequested();
            }
        }
        return false;
    }
}
