using System.Net;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Crux.Cli.Api;
using Crux.Services;
using Microsoft.AspNetCore.Http;

namespace Crux.Cli.Dashboard;

/// <summary>Decides which requests the dashboard answers.</summary>
/// <remarks>Thread-safe. The session is a bearer token, because a cookie would also be sent to every other port of this machine.</remarks>
/// <param name="apiToken">For <c>crux api</c>, which has no pages and no links.</param>
internal sealed class DashboardGate(string? apiToken = null)
{
    private readonly Latest<string> _token = new(NewSecret());
    private readonly string _session = apiToken ?? NewSecret();

    public bool HasPages => apiToken is null;

    /// <summary>False for a DNS name, which another site could point at this machine, and for a request that another origin made.</summary>
    public static bool IsSameOrigin(HttpRequest request) =>
        (
            request.Host.Host == "localhost"
            || (IPAddress.TryParse(request.Host.Host, out var address) && IPAddress.IsLoopback(address))
        )
        && (request.Headers.Origin.Count == 0 || request.Headers.Origin == $"http://{request.Host}")
        // The link may be clicked in a web terminal. The first page has no data.
        && (
            (string?)request.Headers["Sec-Fetch-Site"] is null or "none" or "same-origin"
            || (request.Path == "/" && request.Headers["Sec-Fetch-Dest"] == "document")
        );

    /// <summary>The one-time token, now and after each use.</summary>
    public IAsyncEnumerable<string> WatchTokenAsync(CancellationToken cancellationToken) =>
        _token.WatchAsync(cancellationToken);

    /// <summary>Exchanges the one-time token for the session; null if the request does not have it.</summary>
    public string? SignIn(HttpRequest request)
    {
        lock (_token)
        {
            if (!HasPages || !Bears(request, _token.Current))
                return null;
            _token.Publish(NewSecret());
            return _session;
        }
    }

    public bool IsSignedIn(HttpRequest request) => Bears(request, _session);

    private static string NewSecret() => RandomNumberGenerator.GetHexString(32, lowercase: true);

    private static bool Bears(HttpRequest request, string secret) =>
        CryptographicOperations.FixedTimeEquals(
            MemoryMarshal.AsBytes(SecretOf(request).AsSpan()),
            MemoryMarshal.AsBytes(secret.AsSpan())
        );

    private static string SecretOf(HttpRequest request)
    {
        if (
            request.Headers.Authorization.ToString().Split(' ', 2) is [var scheme, var secret]
            && scheme.Equals("Bearer", StringComparison.OrdinalIgnoreCase)
        )
            return secret.Trim();
        const string Prefix = TerminalSocket.TokenProtocol;
        var offered = request.HttpContext.WebSockets is { IsWebSocketRequest: true } socket
            ? socket.WebSocketRequestedProtocols
            : [];
        return offered
            .FirstOrDefault(protocol => protocol.StartsWith(Prefix, StringComparison.Ordinal))
            ?[Prefix.Length..]
            ?? "";
    }
}
