using System.Collections.Frozen;
using Crux.Ingress.Serving;
using Google.Protobuf.Collections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Crux.Ingress.Policies;

/// <summary>Applies the options of one route of HTTP, and the guards of its neighbours.</summary>
/// <remarks>Thread-safe. A route that has neither has no policy.</remarks>
/// <param name="map">Null if no route of its host has guards.</param>
/// <param name="reserved">The request headers that no client may send, from <see cref="SetOf"/>.</param>
internal sealed class RoutePolicy(ServedRoute served, GuardMap? map, FrozenSet<string> reserved)
{
    private readonly TableOptions _options = served.Route.Options ?? new();
    private readonly int _segments = served.Route.Path.Count(c => c == '/');
    private readonly string _prefix = new PathString(served.Route.Path).ToUriComponent();
    private readonly FrozenSet<string> _replaced = SetOf(
        (served.Route.Options?.RequestHeaders ?? []).Select(it => it.Name)
    );

    /// <summary>A set of header names in which '_' is '-', as CGI and its heirs read it.</summary>
    public static FrozenSet<string> SetOf(IEnumerable<string> names) =>
        names.Select(name => name.Replace('_', '-')).ToFrozenSet(StringComparer.OrdinalIgnoreCase);

    /// <summary>As <see cref="Forwarder.SendAsync"/>, which it calls unless it refuses or redirects.</summary>
    public async ValueTask<Outcome> ServeAsync(RoutedRequest request, Forwarder forwarder, TimeSpan timeout)
    {
        var context = request.Context;
        var refused = new Outcome(null, 0, "");
        if (_options.ResponseHeaders.Count > 0)
            context.Response.OnStarting(SetResponseHeaders, context.Response);
        Remove(context.Request.Headers, reserved);
        if (!await AdmitAsync(request))
            return refused;
        if (_options.Redirect.Length > 0)
        {
            context.Response.StatusCode = RedirectStatusOf(context.Request.Method);
            context.Response.Headers.Location = LocationOf(request.Path.Target);
            return refused;
        }
        if (!TryLimitBody(context))
            return refused;
        if (_options.Strips)
        {
            context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget = Strip(request.Path.Target);
            context.Request.Headers["X-Forwarded-Prefix"] = _prefix;
        }
        Remove(context.Request.Headers, _replaced);
        Set(context.Request.Headers, _options.RequestHeaders);
        var sticky = _options.StickyCookie.Length > 0 ? Stick(request) : null;
        return _options.Compresses && context.Request.Headers.Upgrade.Count == 0
            ? await CompressAsync(context, forwarder, timeout, sticky)
            : await forwarder.SendAsync(context, served.Backends, timeout, sticky);
    }

    private static void Remove(IHeaderDictionary headers, FrozenSet<string> names)
    {
        if (names.Count == 0)
            return;
        List<string>? found = null;
        foreach (var (name, _) in headers)
        {
            if (names.Contains(name.Replace('_', '-')))
                (found ??= []).Add(name);
        }
        foreach (var name in found ?? Enumerable.Empty<string>())
            headers.Remove(name);
    }

    private static void Set(IHeaderDictionary headers, RepeatedField<TableHeader> changes)
    {
        for (var place = 0; place < changes.Count; place++)
        {
            if (changes[place].Value.Length > 0)
                headers[changes[place].Name] = changes[place].Value;
            else
                headers.Remove(changes[place].Name);
        }
    }

    private static string WithoutQuery(string target) =>
        target.IndexOf('?', StringComparison.Ordinal) is >= 0 and var start ? target[..start] : target;

    private Task SetResponseHeaders(object response)
    {
        Set(((HttpResponse)response).Headers, _options.ResponseHeaders);
        return Task.CompletedTask;
    }

    private async ValueTask<bool> AdmitAsync(RoutedRequest request)
    {
        if (served.Guards is { } own && !await own.AdmitAsync(request))
            return false;
        if (map is null)
            return true;
        var path = WithoutQuery(request.Path.Target);
        if (map.FindFurther(served.Route, request.Name, path, _options.Strips ? Strip(path) : null) is not { } further)
            return true;
        foreach (var guards in further)
        {
            if (!await guards.AdmitAsync(request))
                return false;
        }
        return true;
    }

    // The route's path may be encoded in the target, but it has as many segments there.
    private string RestOf(string target)
    {
        var end = 0;
        for (var count = 0; count < _segments; count++)
            end = target.IndexOfAny(['/', '?'], end + 1) is >= 0 and var next ? next : target.Length;
        return target[end..];
    }

    private string Strip(string target) => RestOf(target) is var rest && rest is ['/', ..] ? rest : $"/{rest}";

    // After a 302, a browser would repeat a POST as a GET.
    private int RedirectStatusOf(string method)
    {
        if (!_options.Temporary)
            return StatusCodes.Status308PermanentRedirect;
        return HttpMethods.IsGet(method) ? StatusCodes.Status302Found : StatusCodes.Status307TemporaryRedirect;
    }

    private string LocationOf(string target)
    {
        var url = _options.Redirect;
        var hasPath = url.Count(c => c == '/') > 2;
        if (!hasPath)
            return url + target;
        return url.EndsWith('/') ? url[..^1] + Strip(target) : url + RestOf(target);
    }

    private bool TryLimitBody(HttpContext context)
    {
        if (_options.MaxBodyBytes == 0)
            return true;
        if (context.Request.ContentLength > _options.MaxBodyBytes)
        {
            context.Response.StatusCode = StatusCodes.Status413PayloadTooLarge;
            return false;
        }
        // A WebSocket over HTTP/2 is no body.
        var request = context.Request;
        if (request.ContentLength is null && RequestKinds.HasBody(request) && !HttpMethods.IsConnect(request.Method))
            request.Body = new LimitedBody(request.Body, _options.MaxBodyBytes);
        return true;
    }

    private Stickiness Stick(RoutedRequest request)
    {
        var sticky = new Stickiness(_options.StickyCookie, request, served.Route.Path);
        var response = request.Context.Response;
        response.OnStarting(() =>
        {
            sticky.SetCookie(response);
            return Task.CompletedTask;
        });
        return sticky;
    }

    private async Task<Outcome> CompressAsync(
        HttpContext context,
        Forwarder forwarder,
        TimeSpan timeout,
        Stickiness? sticky
    )
    {
        Outcome outcome = default;
        await Compression.RunAsync(context, async _ =>
            outcome = await forwarder.SendAsync(context, served.Backends, timeout, sticky)
        );
        return outcome;
    }
}
