using System.CommandLine;
using System.CommandLine.Invocation;
using System.Text;
using Crux.Cli.Dashboard;
using Crux.Cli.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Crux.Cli.Api;

/// <summary>Answers the requests below <c>/api/v1</c>, each by running its command in this process.</summary>
/// <remarks>Thread-safe.</remarks>
/// <param name="door">"api" or "dashboard", for the audit trail.</param>
internal sealed class ApiServer(ApiTarget target, DashboardApi views, string door, CancellationToken stopping)
    : IDisposable
{
    public const long MaxJsonBytes = 4 << 20,
        MaxUploadBytes = 4L << 30;

    /// <summary>Each command has its own connection, and a node accepts 16 from one key. A further request waits.</summary>
    public const int MaxCommands = 12;

    /// <summary>Of those. A further stream is refused at once, because the others may never end.</summary>
    public const int MaxStreams = 8;

    private static readonly TimeSpan QueueLimit = TimeSpan.FromSeconds(10);

    private readonly SemaphoreSlim _commands = new(MaxCommands),
        _streams = new(MaxStreams);

    public static Task FailAsync(HttpContext context, int status, string message, int? exitCode = null)
    {
        var code = exitCode ?? (status is StatusCodes.Status400BadRequest ? ExitCode.Usage : ExitCode.Refused);
        return SendAsync(context, status, CruxJson.Text(new ErrorAnswerJson(new(code, message))));
    }

    public static Task SendAsync(HttpContext context, int status, string json)
    {
        if (!context.Response.HasStarted)
        {
            context.Response.StatusCode = status;
            context.Response.ContentType = "application/json";
        }
        return context.Response.WriteAsync(json + "\n", context.RequestAborted);
    }

    /// <param name="path">Below the prefix.</param>
    public async Task AnswerAsync(HttpContext context, string path)
    {
        try
        {
            if (path == "/openapi.json")
            {
                await SendAsync(context, StatusCodes.Status200OK, OpenApiDocument.Write());
                return;
            }
            var route = Find(context, path);
            var horde = HordeOf(context);
            if (route.Kind == RouteKind.View)
                await views.AnswerViewAsync(context, route.Verb);
            else
                await RunAsync(context, route, await ReadAsync(context, route, path), horde);
        }
        catch (ApiFault fault)
        {
            await FailAsync(context, fault.Status, fault.Message);
        }
        catch (BadHttpRequestException large) when (large.StatusCode == StatusCodes.Status413PayloadTooLarge)
        {
            var limits =
                $"JSON may have {MaxJsonBytes >> 20} MiB, and the body of PUT /programs/NAME or POST /files {MaxUploadBytes >> 30} GiB";
            await FailAsync(context, large.StatusCode, $"The body is too large. {limits}.");
        }
        catch (Exception problem)
            when (problem is IOException or UnauthorizedAccessException
                && !context.RequestAborted.IsCancellationRequested
            )
        {
            await FailAsync(
                context,
                StatusCodes.Status500InternalServerError,
                $"The request can't be read or stored: {problem.Message} Check TMPDIR."
            );
        }
    }

    public void Dispose()
    {
        _commands.Dispose();
        _streams.Dispose();
    }

    private static ApiRoute Find(HttpContext context, string path)
    {
        var routes = ApiRoutes.All.Where(route => route.Match(path) is not null).ToList();
        if (routes.Count == 0)
            throw new ApiFault(
                StatusCodes.Status404NotFound,
                $"There is no such route. GET {ApiRoutes.Prefix}/openapi.json lists them."
            );
        if (routes.Find(route => route.Method == context.Request.Method) is { } found)
            return found;
        context.Response.Headers.Allow = string.Join(", ", routes.Select(route => route.Method));
        throw new ApiFault(
            StatusCodes.Status405MethodNotAllowed,
            $"This route takes {context.Response.Headers.Allow}."
        );
    }

    private static async Task<RequestValues> ReadAsync(HttpContext context, ApiRoute route, string path)
    {
        var isUpload = route.Kind == RouteKind.Upload;
        context.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = isUpload
            ? MaxUploadBytes
            : MaxJsonBytes;
        using var body = new MemoryStream();
        if (!isUpload)
            await context.Request.Body.CopyToAsync(body, context.RequestAborted);
        return new(route, route.Match(path)!, context.Request.Query, body.ToArray());
    }

    // Not CruxCommand.RunAsync: that reads a word with @ as the name of a file, and handles the signals of the process.
    private static async Task<int> InvokeAsync(
        ApiRoute route,
        List<string> words,
        Terminal terminal,
        CancellationToken cancellationToken
    )
    {
        var parsed = CruxCommand
            .Build(terminal, new GlobalOptions(terminal), words[0])
            .Parse(words, new ParserConfiguration { ResponseFileTokenReplacer = null });
        if (
            parsed.Action is ParseErrorAction
            || parsed.Action != parsed.CommandResult.Command.Action
            || CruxCommand.PathOf(parsed) != route.Verb
        )
        {
            var problem = parsed.Errors is [var first, ..]
                ? first.Message.Split(" as expected type ")[0].ReplaceLineEndings(" ")
                : "A value can't be used";
            throw ApiFault.BadRequest($"{problem.TrimEnd('.')}. See 'crux {route.Verb} --help'.");
        }
        var configuration = new InvocationConfiguration
        {
            Output = terminal.Out,
            Error = terminal.Error,
            EnableDefaultExceptionHandler = false,
            ProcessTerminationTimeout = null,
        };
        return await parsed.InvokeAsync(configuration, cancellationToken);
    }

    private string HordeOf(HttpContext context)
    {
        var named = context.Request.Query[RequestValues.Horde].ToString();
        if (named.Length > 0 && !HordeNames.Holds(named))
            throw ApiFault.BadRequest($"The name of a horde needs {HordeNames.InWords}.");
        if (named.Length > 0 && target.Horde.Length > 0 && named != target.Horde)
            throw new ApiFault(
                StatusCodes.Status403Forbidden,
                $"This crux was started in the horde '{target.Horde}', and stays there. Start another."
            );
        return named.Length > 0 ? named : target.Horde;
    }

    private async Task RunAsync(HttpContext context, ApiRoute route, RequestValues values, string horde)
    {
        var isStream = route.IsAlwaysStream || values.IsSet("follow") || values.IsSet("watch");
        using var end = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, stopping);
        using var stream = isStream
            ? await Slot.TakeAsync(_streams, TimeSpan.Zero, $"{MaxStreams} streams are open. Close one.", end.Token)
            : null;
        using var command = await Slot.TakeAsync(
            _commands,
            QueueLimit,
            $"{MaxCommands} commands are running. Try again when one has ended.",
            end.Token
        );
        using var folder = new RequestFolder(isSmall: route.Kind != RouteKind.Upload);
        var line = new CommandLineOfRequest(route, values, folder);
        var words = await line.BuildAsync(
            SharedOptions(context, route, values, horde),
            context.Request.Body,
            end.Token
        );
        var terminal = new Terminal
        {
            Out = TextWriter.Null,
            Error = TextWriter.Null,
            Caller = new(folder, new ActionSigner(target, $"{line.Summary} ({door})")),
            OpenInput = () => new MemoryStream(Encoding.UTF8.GetBytes(values.TextOf(ApiParameter.Input.Name) ?? "")),
            // The variables of this process stay hidden: Compose would put them into a list, and PATH would find a builder.
            Variable = name => name == HordeNames.Variable && horde.Length > 0 ? horde : null,
        };
        Task<int> RunOn(Terminal own, CancellationToken token) => InvokeAsync(route, words, own, token);
        await (
            route.Kind == RouteKind.Terminal ? TerminalSocket.ServeAsync(context, values, terminal, RunOn, end.Token)
            : isStream ? new CommandAnswer(context, terminal).StreamAsync(RunOn, end.Token)
            : new CommandAnswer(context, terminal).SendAsync(RunOn, end.Token)
        );
    }

    private IEnumerable<string> SharedOptions(HttpContext context, ApiRoute route, RequestValues values, string horde)
    {
        var timeout = context.Request.Query[RequestValues.Timeout].ToString();
        yield return $"--timeout={(timeout.Length > 0 ? timeout : $"{(long)target.Timeout.TotalMilliseconds}ms")}";
        yield return route.Kind == RouteKind.Terminal ? "-it" : "--json";
        if (route.Verb == "exec" && values.TextOf(ApiParameter.Input.Name) is not null && !values.IsSet("stdin"))
            yield return "--stdin";
        // A command of the whole flock ignores the variable, but refuses the option. So a horde may read those, and not change them.
        if (horde.Length > 0 && route.Method != "GET")
            yield return $"--horde={horde}";
        foreach (var option in target.Options)
            yield return option;
    }

    private sealed class Slot(SemaphoreSlim slots) : IDisposable
    {
        public static async Task<Slot> TakeAsync(
            SemaphoreSlim slots,
            TimeSpan limit,
            string refusal,
            CancellationToken cancellationToken
        ) =>
            await slots.WaitAsync(limit, cancellationToken)
                ? new(slots)
                : throw new ApiFault(StatusCodes.Status429TooManyRequests, refusal);

        public void Dispose() => slots.Release();
    }
}
