using System.Security.Cryptography;
using Crux.Ingress.Serving;

namespace Crux.Ingress.Certificates;

/// <summary>Asks a host name what an authority would ask it.</summary>
internal static class HostProbe
{
    private const int MaxAnswerBytes = 4_096;

    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(4);

    /// <summary>Why the name does not lead to an ingress node of this flock, as a sentence; null if it does.</summary>
    /// <remarks>Behind NAT the node may see something else than the authority does, so this alone never prevents an order.</remarks>
    public static async Task<string?> FindProblemAsync(
        string host,
        string thumbprint,
        CancellationToken cancellationToken
    )
    {
        using var client = new HttpClient(
            new SocketsHttpHandler
            {
                UseProxy = false,
                AllowAutoRedirect = false,
                ActivityHeadersPropagator = null,
            }
        );
        client.Timeout = Limit;
        client.MaxResponseContentBufferSize = MaxAnswerBytes;
        var token = RandomNumberGenerator.GetHexString(32);
        string reason;
        try
        {
            using var answer = await client.GetAsync(
                new Uri($"http://{host}{RequestHandler.ChallengePath}{token}"),
                cancellationToken
            );
            if (
                System.Text.Encoding.ASCII.GetString(await answer.Content.ReadAsByteArrayAsync(cancellationToken))
                == $"{token}.{thumbprint}"
            )
                return null;
            reason = "another server answers on its port 80";
        }
        catch (Exception problem)
            when (problem is HttpRequestException or OperationCanceledException or UriFormatException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            reason = (problem as HttpRequestException)?.HttpRequestError switch
            {
                HttpRequestError.NameResolutionError => "DNS has no address for it",
                HttpRequestError.ConnectionError or null => "nothing answers on its port 80",
                _ => "another server answers on its port 80",
            };
        }
        return $"{host} does not lead to an ingress node: {reason}.";
    }
}
