using System.Net;
using System.Net.Sockets;
using Crux.Ingress.Policies;

namespace Crux.Ingress.Tcp;

/// <summary>Where a client's connection comes from, and what it has called.</summary>
internal sealed record ClientEnds(IPEndPoint Source, IPEndPoint Destination)
{
    /// <summary>A load balancer that is slower with its header is disconnected.</summary>
    private static readonly TimeSpan HeaderLimit = TimeSpan.FromSeconds(10);

    /// <param name="proxies">These must send a header of the PROXY protocol. Nobody else's is read.</param>
    /// <exception cref="IOException">One of them sends none.</exception>
    public static async ValueTask<ClientEnds> ReadAsync(Socket socket, AddressRanges proxies)
    {
        var direct = new ClientEnds(Unmapped(socket.RemoteEndPoint), Unmapped(socket.LocalEndPoint));
        if (!proxies.Contains(direct.Source.Address))
            return direct;
        using var limit = new CancellationTokenSource(HeaderLimit);
        await using var stream = new NetworkStream(socket, ownsSocket: false);
        var (source, destination) = await ProxyProtocol.ReadAsync(stream, limit.Token);
        return new(source, destination ?? direct.Destination);
    }

    private static IPEndPoint Unmapped(EndPoint? end) =>
        new(AddressRanges.Unmapped(((IPEndPoint)end!).Address), ((IPEndPoint)end).Port);
}
