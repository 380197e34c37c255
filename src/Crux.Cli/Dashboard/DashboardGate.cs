using System.Net;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Crux.Services;
using Microsoft.AspNetCore.Http;

namespace Crux.Cli.Dashboard;

/// <summary>Decides which requests the dashboard answers.</summary>
/// <remarks>Thread-safe. The session is a bearer token, because a cookie would also be sent to every other port of this machine.</remarks>
internal sealed class DashboardGate
{
    private readonly Latest<string> _token = new(NewSecret());
    private readonly string _session = NewSecret();

    /// <summary>False for a DNS name, which another site could point at this machine, and for a request that another origin made.</summary>
    public static bool IsSameOrigin(HttpRequest request) =>
        (request.Host.Host == "localhost" || (IPAddress.TryParse(request.Host.Host, out var address) && IPAddress.IsLoopback(address)))
        && (request.Headers.Origin.Count == 0 || request.Headers.Origin == $"http://{request.Host}")
        // The link may be clicked in a web terminal. The first page has no data.
        && ((string?)request.Headers["Sec-Fetch-Site"] is null or "none" or "same-origin" || (request.Path == "/" && request.Headers["Sec-Fetch-Dest"] == "document"));

    /// <summary>The one-time token, now and after each use.</summary>
    public IAsyncEnumerable<string> WatchTokenAsync(CancellationToken cancellationToken) => _token.WatchAsync(cancellationToken);

    /// <summary>Exchanges the one-time token for the session; null if the request does not have it.</summary>
    public string? SignIn(HttpRequest request)
    {
        lock (_token)
        {
            if (!Bears(request, _token.Current))
                return null;
            _token.Publish(NewSecret());
            return _session;
        }
    }

    public bool IsSignedIn(HttpRequest request) => Bears(request, _session);

    private static string NewSecret() => RandomNumberGenerator.GetHexString(32, lowercase: true);

    private static bool Bears(HttpRequest request, string secret) =>
        CryptographicOperations.FixedTimeEquals(MemoryMarshal.AsBytes(request.Headers.Authorization.ToString().AsSpan()), MemoryMarshal.AsBytes($"Bearer {secret}".AsSpan()));
}
