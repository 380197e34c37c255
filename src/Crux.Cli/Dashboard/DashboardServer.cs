using System.Net;
using System.Net.Sockets;
using Crux.Cli.Api;
using Crux.Cli.Json;
using Crux.Khan;
using Crux.Listening;
using Crux.Operations;
using Crux.Operations.Views;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Crux.Cli.Dashboard;

/// <summary>The web server of <c>crux dashboard</c> and <c>crux api</c>: the embedded files of <c>Web/</c>, and the API for whom the gate lets in.</summary>
internal sealed class DashboardServer : IAsyncDisposable
{
    /// <summary>The page can load nothing from elsewhere, and can't turn text into HTML.</summary>
    private const string Policy =
        "default-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'";

    /// <summary>xterm.js writes its colours into style elements, so its page alone allows those.</summary>
    private const string TerminalPolicy = $"{Policy}; style-src 'self' 'unsafe-inline'";

    /// <summary>How long cancelled requests get to remove their files.</summary>
    private static readonly TimeSpan StopLimit = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _stopping = new();
    private readonly DashboardGate _gate;
    private readonly ApiServer _api;
    private readonly WebApplication _app;
    private readonly Task _following;

    private DashboardServer(IPEndPoint address, DashboardGate gate, ApiTarget target, IReadOnlyList<ApiRoute> routes)
    {
        _gate = gate;
        _api = new(target, routes, _stopping.Token);
        FlockId = target.FlockId;
        var builder = WebApplication.CreateEmptyBuilder(
            new() { ApplicationName = "crux", ContentRootPath = AppContext.BaseDirectory }
        );
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel =>
            {
                (kestrel.AddServerHeader, kestrel.Limits.MaxRequestBodySize) = (false, 2 * KhanText.MaxBytes);
                kestrel.Listen(address);
            });
        builder.Services.AddRoutingCore().AddSingleton<IHostLifetime, NoSignals>();
        _app = builder.Build();
        _app.UseWebSockets();
        _app.Use(AnswerAsync);
        _app.UseStatusCodePages(refused => ApiServer.ExplainAsync(refused.HttpContext));
        _app.UseRouting();
        _api.Map(_app);
        _following = target.Shared.FollowMembersAsync(_stopping.Token);
    }

    public string FlockId { get; }

    public string Url => _app.Urls.Single();

    /// <exception cref="Failure">The port is not free.</exception>
    public static async Task<DashboardServer> StartAsync(
        Session session,
        IReadOnlyList<ApiRoute> routes,
        IPEndPoint address,
        DashboardGate gate,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;

        // A horde's publisher may not ask for the status, but has asked this on entering the horde.
        var flockId =
            node.Horde.Length > 0 && (await node.GetAuthorityAsync(cancellationToken)).Reply is var flock
                ? $"{flock.Bloc}/{flock.Flock}"
                : (await node.Operator.GetStatusAsync(new(), node.Within(cancellationToken))).FlockId;
        var server = new DashboardServer(
            address,
            gate,
            new(session, flockId, gate.HasPages ? "dashboard" : "api"),
            routes
        );
        try
        {
            await server._app.StartAsync(cancellationToken);
            return server;
        }
        catch (Exception problem) when (problem is IOException or SocketException)
        {
            await server.DisposeAsync();
            throw new Failure(
                ExitCode.Refused,
                $"crux can't listen on {address}: {problem.GetBaseException().Message}. Choose another port with --listen."
            );
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _following.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        using var limit = new CancellationTokenSource(StopLimit);
        await _app.StopAsync(limit.Token);
        await _app.DisposeAsync();
        _api.Dispose();
        _stopping.Dispose();
    }

    private static async Task SendFileAsync(HttpContext context, string path)
    {
        await using var file = typeof(DashboardServer).Assembly.GetManifestResourceStream("dashboard" + path);
        context.Response.ContentType =
            Path.GetExtension(path) switch
            {
                ".js" or ".mjs" => "text/javascript",
                ".css" => "text/css",
                ".svg" => "image/svg+xml",
                ".html" => "text/html",
                _ => "text/plain",
            } + "; charset=utf-8";
        await (
            file?.CopyToAsync(context.Response.Body)
            ?? ApiResponse.FailAsync(context, StatusCodes.Status404NotFound, "There is no such page.")
        );
    }

    private Task AnswerAsync(HttpContext context, RequestDelegate api)
    {
        var (request, headers) = (context.Request, context.Response.Headers);
        headers.ContentSecurityPolicy = request.Path == "/terminal.html" ? TerminalPolicy : Policy;
        (headers.XContentTypeOptions, headers.CacheControl, headers["Cross-Origin-Opener-Policy"]) = (
            "nosniff",
            "no-store",
            "same-origin"
        );
        var isVersioned = request.Path.StartsWithSegments(ApiRoutes.Prefix);
        Task FailAsync(int status, string message) => ApiResponse.FailAsync(context, status, message);

        if (!DashboardGate.IsSameOrigin(request))
            return FailAsync(
                StatusCodes.Status403Forbidden,
                "Requests from other origins are refused. Use the address 127.0.0.1 or localhost."
            );
        if (!isVersioned && !_gate.HasPages)
            return FailAsync(
                StatusCodes.Status404NotFound,
                $"The routes begin with {ApiRoutes.Prefix}. For the web page, run 'crux dashboard'."
            );
        if (!request.Path.StartsWithSegments("/api", out var rest))
            return SendFileAsync(context, request.Path == "/" ? "/index.html" : request.Path.Value!);
        if (rest == "/session" && HttpMethods.IsPost(request.Method) && _gate.SignIn(request) is { } session)
            return ApiResponse.SendAsync(
                context,
                StatusCodes.Status200OK,
                DashboardJson.Text(new DashboardAnswers.SignedIn(session))
            );
        if (_gate.IsSignedIn(request))
        {
            // The framework ignores a last slash, so /lists/$NAME with an unset variable would reach all lists.
            if (isVersioned && request.Path.Value!.EndsWith('/'))
                return ApiServer.ExplainAsync(context);
            return isVersioned
                ? api(context)
                : FailAsync(StatusCodes.Status404NotFound, $"The routes begin with {ApiRoutes.Prefix}.");
        }
        headers.WWWAuthenticate = "Bearer";
        return FailAsync(
            StatusCodes.Status401Unauthorized,
            _gate.HasPages
                ? "Each link works once. Open the newest one that 'crux dashboard' printed."
                : "Send the token that 'crux api' was started with, in the header 'Authorization: Bearer TOKEN'."
        );
    }
}
