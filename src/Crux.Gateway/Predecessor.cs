using System.Net.Sockets;
using Crux.Launcher.Protocol;
using Crux.Linux;

namespace Crux.Gateway;

/// <summary>What a new gateway takes over from the running one. That one serves on until <see cref="Release"/>.</summary>
internal sealed class Predecessor : IDisposable
{
    /// <summary>For each side of a handover.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(20);

    private NetworkStream? _stream;

    public Handover Handover { get; private set; } = new() { State = new() };

    public Dictionary<string, Socket[]> Sockets { get; } = [];

    /// <summary>If no gateway runs, it has no sockets, and a state only if no daemon runs either.</summary>
    /// <exception cref="IOException">One runs and does not hand over. It keeps its sockets.</exception>
    public static async Task<Predecessor> AskAsync(GatewayFolder folder, CancellationToken cancellationToken)
    {
        var predecessor = new Predecessor
        {
            _stream = await folder.TryConnectAsync(GatewayFolder.GatewaySocket, cancellationToken),
        };
        if (predecessor._stream is not { } stream)
        {
            await using var daemon = await folder.TryConnectAsync(GatewayFolder.NodeSocket, cancellationToken);
            if (daemon is null && new HandoverStore(folder).Read() is { } stored)
                predecessor.Handover = stored;
            return predecessor;
        }
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(Limit);
        try
        {
            await stream.WriteAsync(
                Wire.Frame(new LocalCall { Version = GatewayFolder.Version, TakeOver = true }),
                limit.Token
            );
            predecessor.Handover = await Wire.ReadAsync(
                Handover.Parser,
                stream,
                GatewayFolder.MaxMessageBytes,
                limit.Token
            );
            foreach (var name in predecessor.Handover.Listeners)
                predecessor.Sockets[name] =
                [
                    .. Descriptors.Receive(stream.Socket).Select(handle => new Socket(handle)),
                ];
            return predecessor;
        }
        catch (Exception problem) when (ConnectionEnd.IsBreak(problem))
        {
            predecessor.Dispose();
            throw new IOException($"The running gateway does not hand its sockets over: {problem.Message}", problem);
        }
    }

    /// <summary>The other side: sends all to a successor, and returns once that accepts connections.</summary>
    /// <exception cref="IOException">The successor has failed.</exception>
    public static async Task HandOverAsync(NetworkStream successor, Handover handover, ListenerTable listeners)
    {
        using var limit = new CancellationTokenSource(Limit);
        var groups = listeners.All.ToList();
        handover.Listeners.AddRange(groups.Select(group => group.Name));
        await successor.WriteAsync(Wire.Frame(handover), limit.Token);
        foreach (var (_, sockets) in groups)
            Descriptors.Send(successor.Socket, [.. sockets.Select(socket => socket.SafeHandle)]);
        await successor.ReadExactlyAsync(new byte[1], limit.Token);
    }

    /// <summary>Tells it to stop accepting connections.</summary>
    public void Release()
    {
        try
        {
            _stream?.WriteByte(1);
        }
        catch (IOException)
        {
            // It has exited.
        }
        Dispose();
    }

    public void Dispose()
    {
        _stream?.Dispose();
        _stream = null;
    }
}
