using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using Crux.Ingress.Serving;
using Microsoft.AspNetCore.Http;

namespace Crux.Ingress.Policies;

/// <summary>Keeps one request with the instance that its cookie names. Every ingress node gives an instance the same token.</summary>
internal sealed class Stickiness(string cookie, RoutedRequest request, string path)
{
    private const int TokenBytes = 8;

    private static readonly ConditionalWeakTable<Backend, string> Tokens = [];

    private readonly string? _sent = request.Context.Request.Cookies[cookie];
    private Backend? _chosen;

    /// <summary>In place of <see cref="BackendChoice.Pick"/>.</summary>
    public Backend? Pick(BackendChoice choice, List<Backend>? tried, long nowMs)
    {
        var own = tried is null && _sent is not null ? choice.Find(it => TokenOf(it) == _sent, nowMs) : null;
        return _chosen = own ?? choice.Pick(tried, nowMs, Random.Shared);
    }

    /// <summary>Call it when the response starts.</summary>
    public void SetCookie(HttpResponse response)
    {
        if (_chosen is null || TokenOf(_chosen) == _sent)
            return;
        var options = new CookieOptions
        {
            Path = path.Length > 0 ? new PathString(path).ToUriComponent() : "/",
            HttpOnly = true,
            Secure = request.IsSecure,
            SameSite = SameSiteMode.Lax,
        };
        response.Cookies.Append(cookie, TokenOf(_chosen), options);
    }

    private static string TokenOf(Backend backend) => Tokens.GetValue(backend, static it =>
        {
            var entry = it.Entry;
            var name = $"{entry.Node} {(entry.PlacedId.Length > 0 ? entry.PlacedId : entry.Id)}";
            return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(name)), 0, TokenBytes);
        });
}
