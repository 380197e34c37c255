using System.Diagnostics;
using System.Net;
using Crux.Gateway;
using Crux.Ingress.Policies;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.WebUtilities;

namespace Crux.Ingress.Serving;

/// <summary>Answers one request: by itself, or through its route.</summary>
/// <remarks>Thread-safe. Its own answers say nothing about the flock.</remarks>
internal sealed class RequestHandler(
    SiteDriver sites,
    Forwarder forwarder,
    Counters counters,
    AccessLog log,
    HttpSide server,
    CancellationToken retiring
)
{
    public const string HealthPath = "/.crux/health",
        ChallengePath = "/.well-known/acme-challenge/";

    private const int MaxTokenLength = 256;

    public async Task HandleAsync(HttpContext context)
    {
        var (began, site, request) = (Stopwatch.GetTimestamp(), sites.Current, context.Request);
        // To close a connection between two requests could lose one that is on its way.
        if (retiring.IsCancellationRequested)
            context.Features.Get<IConnectionLifetimeNotificationFeature>()?.RequestClose();
        var line = context.Features.GetRequiredFeature<IHttpRequestFeature>();
        var read = RequestPath.Read(line.RawTarget);
        var path = read?.Judged ?? request.Path.Value ?? "";
        // The service gets this, and so the path by which its route is chosen.
        line.RawTarget = read?.Target ?? "";
        if (path == HealthPath)
        {
            var isUnfit = site.Table.Draining || server.LacksPort;
            await AnswerAsync(context, isUnfit ? StatusCodes.Status503ServiceUnavailable : StatusCodes.Status200OK);
            return;
        }
        var connection = context.Features.GetRequiredFeature<ClientConnection>();
        var (client, isSecure) = site.Forwarded.Rewrite(
            request.Headers,
            connection.Address,
            connection.Text,
            connection.IsTls
        );
        var name = RouteTable<ServedRoute>.NameOf(request.Headers.Host.ToString());
        var token = FindToken(site, name, path);
        var isRefused = read is null || site.Routes.IsAmbiguous(name, read.Value);
        var route = token is null && !isRefused ? site.Routes.Find(name, path) : null;
        var outcome = new Outcome(null, 0, "");
        if (isRefused)
            await AnswerAsync(context, StatusCodes.Status400BadRequest);
        else if (token is not null)
            await AnswerAsync(context, StatusCodes.Status200OK, $"{token}.{site.Table.Thumbprint}");
        else if (route is null)
            await AnswerAsync(context, StatusCodes.Status404NotFound);
        else if (!isSecure && !route.Route.Plain)
            await RedirectAsync(context, name, site.Table.Settings);
        else
        {
            outcome = await (
                route.Policy is { } policy
                    ? policy.ServeAsync(
                        new(context, name, read!.Value, AddressOf(client, connection), isSecure),
                        forwarder,
                        site.Timeout
                    )
                    : forwarder.SendAsync(context, route.Backends, site.Timeout)
            );
            if (outcome.AnsweredAt == 0 && !context.Response.HasStarted)
                await AnswerAsync(context, context.Response.StatusCode);
        }

        var status = context.Response.StatusCode;
        var time = Stopwatch
            .GetElapsedTime(began, outcome.AnsweredAt != 0 ? outcome.AnsweredAt : Stopwatch.GetTimestamp())
            .TotalMilliseconds;
        (route?.Counter ?? counters.Unrouted).Count(status, time, outcome.Problem);
        log.Add(
            new(
                client,
                request.Method,
                name,
                path,
                status,
                time,
                route?.Route.Service ?? "",
                outcome.Instance?.Name ?? outcome.Problem
            )
        );
    }

    private static IPAddress AddressOf(string client, ClientConnection connection) =>
        client == connection.Text ? connection.Address : AddressRanges.Unmapped(IPAddress.Parse(client));

    // The answer to a challenge needs only the account's thumbprint, so every node can give it, whichever one is ordering.
    private static string? FindToken(Site site, string name, string path)
    {
        if (
            !path.StartsWith(ChallengePath, StringComparison.Ordinal)
            || site.Table.Thumbprint.Length == 0
            || site.FindSecureHost(name) != name
        )
            return null;
        var token = path[ChallengePath.Length..];
        return
            token.Length is > 0 and <= MaxTokenLength && token.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_')
            ? token
            : null;
    }

    private static Task RedirectAsync(HttpContext context, string name, TableSettings settings)
    {
        // Any other client has come through something that maps the usual ports.
        var isDirect =
            context.Request.Headers.Host.ToString().EndsWith($":{settings.HttpPort}", StringComparison.Ordinal)
            || settings is { HttpPort: 80, Proxies.Count: 0, ProtocolProxies.Count: 0 };
        var port = isDirect && settings.HttpsPort != 443 ? $":{settings.HttpsPort}" : "";
        context.Response.Headers.Location =
            $"https://{name}{port}{context.Request.Path.ToUriComponent()}{context.Request.QueryString}";
        return AnswerAsync(context, StatusCodes.Status308PermanentRedirect);
    }

    private static Task AnswerAsync(HttpContext context, int status, string? text = null)
    {
        text ??= $"{status} {ReasonPhrases.GetReasonPhrase(status)}\n";
        var response = context.Response;
        response.StatusCode = status;
        response.ContentType = "text/plain";
        response.ContentLength = text.Length;
        response.Headers.XContentTypeOptions = "nosniff";
        return response.WriteAsync(text);
    }
}
