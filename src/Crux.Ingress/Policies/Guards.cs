using System.Globalization;
using System.Net;
using Crux.Ingress.Serving;
using Crux.Linux;
using Microsoft.AspNetCore.Http;

namespace Crux.Ingress.Policies;

/// <summary>All that keeps clients out of one route. It lasts while that stays the same, so a new table refills no limit.</summary>
/// <remarks>Thread-safe.</remarks>
/// <param name="asked">The instances of the service in its <c>ask</c> line; null if it has none.</param>
internal sealed class Guards(TableGuards settings, BackendSet? asked)
{
    private readonly AddressRanges? _allowed = settings.Allowed.Count > 0 ? new(settings.Allowed) : null;
    private readonly RateLimit? _limit = settings.PerSecond > 0 ? new(settings.PerSecond, settings.Burst) : null;
    private readonly PasswordGuard? _password = settings.Password is null ? null : new(settings.Password);
    private readonly AskGuard? _ask = settings.Ask is null ? null : new(settings.Ask, asked!);

    public TableGuards Settings => settings;

    /// <summary>What <c>allow</c> and <c>limit</c> say: 200, 403, or 429 with the time to wait.</summary>
    public (int Status, TimeSpan Wait) Judge(IPAddress client)
    {
        if (_allowed?.Contains(client) == false)
            return (StatusCodes.Status403Forbidden, TimeSpan.Zero);
        var wait = _limit?.Take(client, Libc.BootMs) ?? TimeSpan.Zero;
        return (wait > TimeSpan.Zero ? StatusCodes.Status429TooManyRequests : StatusCodes.Status200OK, wait);
    }

    /// <summary>If it returns false, the response has its status. The cheap guards come first, so a limit also slows guessing.</summary>
    public async ValueTask<bool> AdmitAsync(RoutedRequest request)
    {
        var (status, wait) = Judge(request.Client);
        if (status != StatusCodes.Status200OK)
        {
            var response = request.Context.Response;
            response.StatusCode = status;
            if (wait > TimeSpan.Zero)
                response.Headers.RetryAfter = wait.TotalSeconds.ToString(CultureInfo.InvariantCulture);
            return false;
        }
        if (_password is not null && !await _password.AdmitAsync(request.Context))
            return false;
        return _ask is null || await _ask.AdmitAsync(request);
    }
}
