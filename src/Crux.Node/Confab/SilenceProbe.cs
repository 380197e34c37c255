using System.Net.Sockets;

namespace Crux.Node.Confab;

/// <summary>Finds out whether a machine's kernel answers at a TCP port. A refusal is an answer too.</summary>
internal sealed class SilenceProbe(INodeNetwork network, NetAddress own, TimeProvider time)
{
    /// <summary>Each is a packet of its own, so that a few lost ones don't count as silence.</summary>
    private const int Attempts = 5;

    private static readonly TimeSpan Gap = TimeSpan.FromMilliseconds(300);

    public async Task<bool> IsSilentAsync(NetAddress peer, CancellationToken cancellationToken)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var attempts = new List<Task<bool>>();
        try
        {
            while (attempts.Count < Attempts)
            {
                // The earlier ones stay open, for an answer that is only slow.
                attempts.Add(AnswersAsync(peer, end.Token));
                await Task.Delay(Gap, time, cancellationToken);
                if (attempts.Exists(attempt => attempt is { IsCompletedSuccessfully: true, Result: true }))
                    return false;
            }
            return true;
        }
        finally
        {
            await end.CancelAsync();
            await Task.WhenAll(attempts);
        }
    }

    private async Task<bool> AnswersAsync(NetAddress peer, CancellationToken cancellationToken)
    {
        try
        {
            using var socket = await network.ConnectAsync(own, peer, cancellationToken);
            return true;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
        catch (SocketException problem)
        {
            // A fault of this machine, such as a lack of descriptors, is no proof against the other.
            return problem.SocketErrorCode is not (SocketError.HostUnreachable or SocketError.HostDown);
        }
    }
}
