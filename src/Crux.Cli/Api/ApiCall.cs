using System.CommandLine;
using System.Globalization;
using Crux.Cli.Running;
using Crux.Operations;
using Crux.Operations.Actions;
using Grpc.Core;
using Microsoft.AspNetCore.Http;

namespace Crux.Cli.Api;

/// <summary>Runs the operation of one request, and sends its result.</summary>
/// <param name="horde">Empty for none.</param>
internal sealed class ApiCall(HttpContext context, ApiTarget target, ApiRoute route, RequestValues given, string horde)
{
    /// <summary>A stream with no line yet begins after this time. A later error is then its last line, with the status 200.</summary>
    private static readonly TimeSpan FirstLineLimit = TimeSpan.FromSeconds(1);

    private readonly ActionSigner _signer = new(
        target.Shared.Options.KeyPath,
        target.FlockId,
        $"{Summarize(route, given)} ({target.Door})"
    );
    private bool _isViewDenied;

    public async Task AnswerAsync(CancellationToken cancellationToken)
    {
        var options = target.Shared.Options with { Timeout = ReadTimeout(), Interceptor = _signer };
        using var folder = new RequestFolder(isSmall: route.Kind != RouteKind.Upload);
        var values = await CommandValues.ReadAsync(
            route,
            given,
            folder,
            context.Request.Body,
            namesHorde: horde.Length > 0,
            cancellationToken
        );
        var setup = new CallSetup(route.Command, route.Verb, values);
        var reply = new ApiReply(route, folder, given.TextOf(ApiParameter.Input.Name) ?? "");

        if (route.Kind == RouteKind.Terminal)
            await TerminalSocket.ServeAsync(context, given, reply, GuardAsync, cancellationToken);
        else if (route.Kind == RouteKind.Archive)
            await CopyAsync(reply, GuardAsync, cancellationToken);
        else if (route.IsStream(given))
            await StreamAsync(reply, GuardAsync, cancellationToken);
        else
            await SendAsync(reply, await GuardAsync(cancellationToken));

        Task<int> GuardAsync(CancellationToken end) =>
            FailureGuard.RunAsync(
                reply,
                options,
                setup.Facts with
                {
                    HasCommandLine = false,
                },
                token =>
                    route.Kind == RouteKind.View
                        ? ViewAsync(setup, reply, token)
                        : RunAsync(setup, options, reply, token),
                end
            );
    }

    // For the audit trail, which viewers can read. It has only the values that can't be secrets.
    private static string Summarize(ApiRoute route, RequestValues given)
    {
        var subject = route.Variable ?? route.Parameters.FirstOrDefault(it => it.Symbol is Argument)?.Name;
        var figures = route
            .Parameters.Where(it => it is { Symbol: Argument, Kind: ParameterKind.Whole })
            .Select(it => it.Name);
        var flags = route.Parameters.Where(it =>
            it is { Symbol: Option, Kind: ParameterKind.Flag, Name: not "wait" } && given.IsSet(it.Name)
        );
        var words = figures.Prepend(subject ?? "").SelectMany(given.TextsOf).Where(NameRules.Holds);
        return string.Join(' ', [route.Verb, .. words, .. flags.Select(it => it.Symbol!.Name)]);
    }

    private TimeSpan ReadTimeout()
    {
        var text = context.Request.Query[RequestValues.Timeout].ToString();
        if (text.Length == 0)
            return target.Shared.Timeout;
        return GlobalOptions.FindTimeoutProblem(text, out var timeout) is { } problem
            ? throw ApiFault.BadRequest($"'timeout' can't be used. {problem}")
            : timeout;
    }

    private async Task<int> RunAsync(
        CallSetup setup,
        SessionOptions options,
        ApiReply reply,
        CancellationToken cancellationToken
    )
    {
        var call = setup.Read(options);

        // A command of the whole flock ignores a default horde, but refuses a named one. So a horde may read those, and not change them.
        var named = horde.Length > 0 && !HttpMethods.IsGet(route.Method) ? horde : null;
        using var session = new Session(setup.Complete(options, call, named, horde), reply);
        if (call.NeedsNode)
            await session.ConnectAsync(cancellationToken);
        return await session.RunAsync(() => call.RunAsync(session, reply, cancellationToken), cancellationToken);
    }

    // The views share one connection, so they are cheap to poll.
    private async Task<int> ViewAsync(CallSetup setup, ApiReply reply, CancellationToken cancellationToken)
    {
        var session = target.Shared.For(reply);
        if (route.Command.IsInHorde)
            session.Node.Horde = horde;
        try
        {
            return await setup.Read(session.Options).RunAsync(session, reply, cancellationToken);
        }
        catch (RpcException problem) when (problem.StatusCode == StatusCode.PermissionDenied)
        {
            _isViewDenied = true;
            throw;
        }
    }

    private async Task StreamAsync(
        ApiReply reply,
        Func<CancellationToken, Task<int>> run,
        CancellationToken cancellationToken
    )
    {
        var lines = reply.Lines = new LineStream(context.Response);
        var running = run(cancellationToken);
        if (await Task.WhenAny(running, Task.Delay(FirstLineLimit, CancellationToken.None)) != running)
            lines.Write(null);
        await running;
        if (reply.ToText() is { } last)
            await ApiResponse.SendAsync(context, StatusOf(reply), last);
        else
            lines.Write(null);
    }

    private async Task CopyAsync(
        ApiReply reply,
        Func<CancellationToken, Task<int>> run,
        CancellationToken cancellationToken
    )
    {
        var response = context.Response;
        response.ContentType = ApiRoute.ArchiveType;
        reply.Bodies = (context.Request.Body, response.BodyWriter.AsStream());
        var code = await run(cancellationToken);
        if (!response.HasStarted)
            await SendAsync(reply, code);
        // The status has been sent, and the caller must not take a part of the archive for the whole.
        else if (code != ExitCode.Ok)
            context.Abort();
    }

    private Task SendAsync(ApiReply reply, int code)
    {
        context.Response.Headers[ApiResponse.ExitCodeHeader] = code.ToString(CultureInfo.InvariantCulture);
        if (reply.ToText() is { } answer)
            return ApiResponse.SendAsync(context, StatusOf(reply), answer);

        const string Message =
            "The command ended without an answer, because crux is stopping. A change may stand: see GET /api/v1/events.";
        return ApiResponse.FailAsync(context, StatusCodes.Status503ServiceUnavailable, Message, code);
    }

    // An answer without an error is a success whatever the exit code, such as a plan in which an instance has no node.
    private int StatusOf(ApiReply reply) =>
        reply.Error is { } error
            ? ApiFault.StatusOf(error.ExitCode, HttpMethods.IsGet(route.Method), _isViewDenied || _signer.WasDenied)
            : StatusCodes.Status200OK;
}
