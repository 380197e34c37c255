using System.Security.Cryptography.X509Certificates;
using Crux.Intent.Hordes;
using Crux.Services.Hordes;
using Grpc.Core;
using Grpc.Net.Client;

namespace Crux.Hordes.Peers;

/// <summary>Connections to the nodes of another flock, each pinned by its node id.</summary>
internal static class PeerCalls
{
    private const int MaxAttempts = 4;

    private static readonly TimeSpan ConnectLimit = TimeSpan.FromSeconds(4),
        CallLimit = TimeSpan.FromSeconds(10);

    public static GrpcChannel Open(X509Certificate2 own, PeerNode to)
    {
        if (!NetAddress.TryParse(to.Address, out var address))
            throw new ArgumentException("The contacts were not checked.", nameof(to));
        var tls = PinnedCertificate.ClientOptions(own, shown => PinnedCertificate.NodeOf(shown).ToString() == to.Id);
        var handler = new SocketsHttpHandler
        {
            SslOptions = tls,
            UseProxy = false,
            AllowAutoRedirect = false,
            ConnectTimeout = ConnectLimit,
            KeepAlivePingDelay = CallLimit,
            KeepAlivePingTimeout = ConnectLimit,
        };
        // The host becomes the TLS server name.
        var client = new HttpClient(handler)
        {
            Timeout = Timeout.InfiniteTimeSpan,
            DefaultRequestHeaders = { Host = IHordeAccess.ServerName },
        };
        return GrpcChannel.ForAddress(
            $"https://{address.ToEndPoint()}",
            new() { HttpClient = client, DisposeHttpClient = true }
        );
    }

    /// <summary>Asks a few of <paramref name="nodes"/>, until one answers or refuses for good.</summary>
    /// <exception cref="RpcException">That refusal, or UNAVAILABLE.</exception>
    public static async Task<T> AskAsync<T>(
        X509Certificate2 own,
        IEnumerable<PeerNode> nodes,
        Func<Federation.FederationClient, CallOptions, AsyncUnaryCall<T>> ask,
        CancellationToken cancellationToken
    )
    {
        var tried = nodes.Shuffle().Take(MaxAttempts).ToList();
        foreach (var node in tried)
        {
            try
            {
                using var channel = Open(own, node);
                return await ask(
                    new(channel),
                    new(deadline: DateTime.UtcNow + CallLimit, cancellationToken: cancellationToken)
                );
            }
            catch (RpcException problem) when (problem.StatusCode != StatusCode.PermissionDenied)
            {
                cancellationToken.ThrowIfCancellationRequested();
            }
        }
        throw new RpcException(
            new(
                StatusCode.Unavailable,
                $"No node of the peer accepted the call (tried: {string.Join(", ", tried.Select(node => node.Address))})."
            )
        );
    }
}
