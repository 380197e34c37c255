using System.Net.Sockets;
using Crux.Contracts.Instances;
using Crux.Launcher.Protocol;

namespace Crux.Picket.Volumes;

/// <summary>A program that the launcher runs on volumes. Disposing it kills the program.</summary>
public sealed class VolumeProcess : IAsyncDisposable
{
    private readonly LauncherCall _call;
    private readonly NetworkStream _stream;

    internal VolumeProcess(LauncherCall call, Socket socket)
    {
        _call = call;
        _stream = new NetworkStream(socket, ownsSocket: true);
    }

    /// <summary>Writes go to its standard input, and reads come from its standard output.</summary>
    public Stream Stream => _stream;

    /// <summary>Whether a read would return data at once.</summary>
    public bool HasOutput => _stream.DataAvailable;

    /// <summary>Lets the program read the end of its input.</summary>
    public void EndInput()
    {
        try
        {
            _stream.Socket.Shutdown(SocketShutdown.Send);
        }
        catch (SocketException)
        {
            // It has exited.
        }
    }

    /// <summary>Waits for its exit. Call it once, and read its output meanwhile or before.</summary>
    /// <exception cref="InstanceRefusedException">The launcher has gone.</exception>
    public async Task<VolumeRunEnd> WaitAsync(CancellationToken cancellationToken) =>
        (await _call.ReceiveAsync(cancellationToken)).VolumeRunEnd;

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _call.DisposeAsync();
        await _stream.DisposeAsync();
    }
}
