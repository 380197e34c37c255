using System.Net.Sockets;
using Crux.Linux;
using Crux.Machines.Flock;
using Crux.Services.Operator;

namespace Crux.Node.Flock;

/// <summary>
/// Asks one address on an operator's behalf: hellos from a connected socket of its own, for only such a one hears what ICMP says, and a
/// TCP connection to the same port.
/// </summary>
internal static class FlockProbe
{
    /// <summary>Time between two hellos, and for the last one's answer.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(500);

    /// <summary>Linux answers one address by ICMP once a second, after a first few.</summary>
    private static readonly TimeSpan IcmpPause = TimeSpan.FromSeconds(1.1);

    private const int BufferBytes = 2048;

    public static async Task<ProbeResult> AskAsync(FlockDriver flock, NetAddress address, CancellationToken cancellationToken)
    {
        var connecting = ConnectAsync(flock.Address, address, cancellationToken);
        var (udp, answer) = await HelloAsync(flock, address, isAlone: false, cancellationToken);
        var tcp = await connecting;
        // The one answer went to TCP, which does not tell a firewall from a missing machine.
        if ((udp, tcp) is (ProbeOutcome.Silence, ProbeOutcome.NoWay))
        {
            await Task.Delay(IcmpPause, cancellationToken);
            (udp, answer) = await HelloAsync(flock, address, isAlone: true, cancellationToken);
        }
        return new ProbeResult(udp, tcp, answer?.Stranger) { NamesAnother = answer?.NamesAnother == true };
    }

    /// <summary>Whether one of a few hellos is answered.</summary>
    public static async Task<bool> PingAsync(FlockDriver flock, NetAddress address, CancellationToken cancellationToken)
    {
        for (var round = 0; round < ProbeResult.Hellos; round++)
        {
            if (await HelloAsync(flock, address, isAlone: true, cancellationToken) is (ProbeOutcome.Answer, _))
                return true;
        }
        return false;
    }

    private static async Task<(ProbeOutcome Outcome, ProbeAnswer? Answer)> HelloAsync(
        FlockDriver flock, NetAddress address, bool isAlone, CancellationToken cancellationToken)
    {
        using var socket = new Socket(address.Family, SocketType.Dgram, ProtocolType.Udp);
        var buffer = new byte[BufferBytes];
        var (outcome, isSent) = (ProbeOutcome.Silence, false);
        try
        {
            IcmpErrors.Keep(socket);
            // From the flock's own address, so that the other side's rules see what they would see.
            socket.Bind(flock.Address.WithPort(0).ToEndPoint());
            await socket.ConnectAsync(address.ToEndPoint(), cancellationToken);
            for (var round = 0; round < (isAlone ? 1 : ProbeResult.Hellos); round++)
            {
                var hello = await HelloTo(flock, address, isAlone).WaitAsync(cancellationToken);
                await socket.SendAsync(hello, cancellationToken);
                isSent = true;
                if (await ReceiveAsync(socket, buffer, cancellationToken) is not { } length)
                    continue;
                var answer = await flock.AskAsync((machine, now, _) => machine.Examine(now, address, buffer.AsSpan(0, length))).WaitAsync(cancellationToken);
                if (answer.IsChallenge)
                    return (ProbeOutcome.Answer, answer);
                if (answer.Stranger is not null)
                    return (ProbeOutcome.Foreign, answer);
                outcome = ProbeOutcome.Unreadable;
            }
        }
        catch (SocketException problem)
        {
            // This machine's own firewall may answer by ICMP too.
            return (isSent && IcmpErrors.TakeProhibition(socket) ? ProbeOutcome.Rejected : Read(problem), null);
        }
        return (outcome, null);
    }

    // Unless it is to go alone, one from the flock's socket too: if the other answers that, it is met as any other is.
    private static Task<byte[]> HelloTo(FlockDriver flock, NetAddress address, bool isAlone) => flock.AskAsync((machine, now, outbox) =>
    {
        if (!isAlone)
            machine.Approach(now, address, outbox);
        return machine.HelloAside(now, address, outbox);
    });

    private static async Task<int?> ReceiveAsync(Socket socket, byte[] buffer, CancellationToken cancellationToken)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        patience.CancelAfter(Patience);
        try
        {
            return await socket.ReceiveAsync(buffer, patience.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }

    private static async Task<ProbeOutcome> ConnectAsync(NetAddress own, NetAddress address, CancellationToken cancellationToken)
    {
        using var socket = new Socket(address.Family, SocketType.Stream, ProtocolType.Tcp);
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        patience.CancelAfter(ProbeResult.Hellos * Patience);
        try
        {
            socket.Bind(own.WithPort(0).ToEndPoint());
            await socket.ConnectAsync(address.ToEndPoint(), patience.Token);
            return ProbeOutcome.Answer;
        }
        catch (SocketException problem)
        {
            return Read(problem);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return ProbeOutcome.Silence;
        }
    }

    private static ProbeOutcome Read(SocketException problem) => problem.SocketErrorCode switch
    {
        SocketError.ConnectionRefused or SocketError.ConnectionReset => ProbeOutcome.Refused,
        SocketError.HostUnreachable or SocketError.NetworkUnreachable or SocketError.HostDown => ProbeOutcome.NoWay,
        SocketError.AccessDenied => ProbeOutcome.Forbidden,
        _ => ProbeOutcome.Silence,
    };
}
