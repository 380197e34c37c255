using System.Net;
using System.Net.Sockets;

namespace Crux.Monitoring.Tests;

/// <summary>Forwards a port on loopback as <c>ssh -L</c> does, and can lose its far end without closing anything.</summary>
internal sealed class Tunnel : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _end = new();
    private readonly Task _accepting;
    private volatile bool _hangs;

    public Tunnel(int target)
    {
        _listener.Start();
        _accepting = AcceptAsync(target);
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    /// <summary>A connection that has lost bytes meanwhile hangs for good.</summary>
    public bool Hangs
    {
        set => _hangs = value;
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _listener.Dispose();
        _end.Dispose();
    }

    private async Task AcceptAsync(int target)
    {
        while (true)
            _ = ForwardAsync(await _listener.AcceptTcpClientAsync(_end.Token), target, _end.Token);
    }

    private async Task ForwardAsync(TcpClient accepted, int target, CancellationToken end)
    {
        using var near = accepted;
        using var far = new TcpClient();
        await far.ConnectAsync(IPAddress.Loopback, target, end);
        await Task.WhenAny(
            CopyAsync(near.GetStream(), far.GetStream(), end),
            CopyAsync(far.GetStream(), near.GetStream(), end)
        );
    }

    private async Task CopyAsync(NetworkStream from, NetworkStream to, CancellationToken end)
    {
        var buffer = new byte[64 << 10];
        for (var isBroken = false; await from.ReadAsync(buffer, end) is > 0 and var length; )
        {
            isBroken |= _hangs;
            if (!isBroken)
                await to.WriteAsync(buffer.AsMemory(0, length), end);
        }
    }
}
