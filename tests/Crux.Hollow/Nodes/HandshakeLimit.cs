using System.Net.Sockets;
using System.Runtime.InteropServices;
using Crux.Hollow.Site;
using Crux.Linux;
using Crux.Node.Confab;

namespace Crux.Hollow.Nodes;

/// <summary>
/// Limits the handshakes that one process's nodes have under way. On machines of their own each would answer within milliseconds.
/// Here thousands share a core, and without a limit they answer so late that the other side gives up on all of them.
/// </summary>
/// <param name="nodes">Of the whole site. In a larger one, each process gets less of a core.</param>
internal sealed class HandshakeLimit(int nodes) : INodeNetwork, IDisposable
{
    private const int MaxAtOnce = 192,
        MaxAtOnceInHugeSite = 16;

    /// <summary>More than a client's hello, and less than that with its certificate.</summary>
    private const int HelloBytes = 700;

    /// <summary>The socket option TCP_INFO, and the place of <c>tcpi_bytes_acked</c> in it.</summary>
    private const int TcpInfo = 11,
        BytesAckedOffset = 120;

    private static readonly TimeSpan LookPeriod = TimeSpan.FromMilliseconds(100);

    private readonly SemaphoreSlim _places = new(nodes < SiteLayout.HugeSite ? MaxAtOnce : MaxAtOnceInHugeSite);

    public IConfab Open(AddressPlan plan) => throw new NotSupportedException();

    public bool HasAddress(NetAddress own) => true;

    public IReadOnlyList<LocalInterface> ListInterfaces() => [];

    // The caller's limit is for reaching the peer, so the wait here must not count.
    public async ValueTask<Socket> ConnectAsync(NetAddress own, NetAddress peer, CancellationToken cancellation)
    {
        await _places.WaitAsync(CancellationToken.None);
        var connecting = KernelNetwork.Instance.ConnectAsync(own, peer, CancellationToken.None).AsTask();
        _ = ReleaseAsync(connecting);
        return await connecting;
    }

    public void Dispose() => _places.Dispose();

    private static long ReadSentBytes(Socket socket)
    {
        Span<byte> info = stackalloc byte[BytesAckedOffset + sizeof(long)];
        socket.GetRawSocketOption((int)SocketOptionLevel.Tcp, TcpInfo, info);
        return MemoryMarshal.Read<long>(info[BytesAckedOffset..]);
    }

    private async Task ReleaseAsync(Task<Socket> connecting)
    {
        try
        {
            await ((Task)connecting).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            while (
                connecting is { IsCompletedSuccessfully: true, Result: { SafeHandle.IsClosed: false } socket }
                && ReadSentBytes(socket) < HelloBytes
            )
                await Task.Delay(LookPeriod);
        }
        finally
        {
            _places.Release();
        }
    }
}
