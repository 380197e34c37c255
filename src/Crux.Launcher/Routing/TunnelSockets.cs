using System.Net.Sockets;
using Crux.Linux;

namespace Crux.Launcher.Routing;

/// <summary>The UDP sockets of a wireguard-go. Older versions keep the machine's small buffers, which one busy stream overflows.</summary>
/// <remarks>Not thread-safe.</remarks>
internal sealed class TunnelSockets(ProcessHandle? process) : IDisposable
{
    private const int BufferBytes = 4 << 20;

    /// <summary>The packets that have found a buffer full, as of the last <see cref="Enlarge"/>.</summary>
    public ulong Drops { get; private set; }

    /// <summary>They are none if the kernel has the device.</summary>
    public static TunnelSockets Find(string device)
    {
        var command = $"{Spawner.FindTool("wireguard-go")}\0{device}\0";
        var found = ProcessStat.Find((pid, _) => ProcessStat.IsRootsCommand(pid, command));
        return new(
            found is [var only] && ProcessStat.Of(only) is { } stat ? ProcessHandle.Adopt(only, stat.StartTicks) : null
        );
    }

    /// <summary>Call it again and again, because the program may open new ones.</summary>
    public void Enlarge()
    {
        Drops = 0;
        foreach (var socket in process?.BorrowSockets() ?? [])
        {
            // A copy that stayed open would keep the port after the program has exited.
            using (socket)
            {
                if (socket.ProtocolType != ProtocolType.Udp)
                    continue;
                RawSockets.ForceBuffers(socket, BufferBytes);
                Drops += RawSockets.CountDrops(socket);
            }
        }
    }

    public void Dispose() => process?.Dispose();
}
