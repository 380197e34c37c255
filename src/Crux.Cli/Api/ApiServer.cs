using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;

namespace Crux.Cli.Api;

/// <summary>Serves the routes below <c>/api/v1</c>, and limits how many requests run at once.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class ApiServer(ApiTarget target, IReadOnlyList<ApiRoute> routes, CancellationToken stopping)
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

    public void Map(IEndpointRouteBuilder endpoints)
    {
        var api = endpoints.MapGroup(ApiRoutes.Prefix);
        api.MapGet("/openapi.json", context =>
            ApiResponse.SendAsync(context, StatusCodes.Status200OK, OpenApiDocument.Write(routes))
        );
        foreach (var route in routes)
            api.MapMethods(route.Path, [route.Method], context => AnswerAsync(context, route));
    }

    /// <summary>Gives a message to the framework's refusal of a path or a method.</summary>
    public static Task ExplainAsync(HttpContext context) =>
        context.Response.StatusCode == StatusCodes.Status405MethodNotAllowed
            ? ApiResponse.FailAsync(
                context,
                StatusCodes.Status405MethodNotAllowed,
                $"This route takes {context.Response.Headers.Allow}."
            )
            : ApiResponse.FailAsync(
                context,
                StatusCodes.Status404NotFound,
                $"There is no such route. GET {ApiRoutes.Prefix}/openapi.json lists them."
            );

    public void Dispose()
    {
        _commands.Dispose();
        _streams.Dispose();
    }

    private async Task AnswerAsync(HttpContext context, ApiRoute route)
    {
        try
        {
            var horde = HordeOf(context);
            var values = await ReadAsync(context, route);
            await RunAsync(context, route, values, horde);
        }
        catch (ApiFault fault)
        {
            await ApiResponse.FailAsync(context, fault.Status, fault.Message);
        }
        catch (BadHttpRequestException large) when (large.StatusCode == StatusCodes.Status413PayloadTooLarge)
        {
            var limits =
                $"JSON may have {MaxJsonBytes >> 20} MiB, and the body of PUT /programs/NAME or POST /files {MaxUploadBytes >> 30} GiB";
            await ApiResponse.FailAsync(context, large.StatusCode, $"The body is too large. {limits}.");
        }
        catch (Exception problem)
            when (problem is IOException or UnauthorizedAccessException
                && !context.RequestAborted.IsCancellationRequested
            )
        {
            await ApiResponse.FailAsync(
                context,
                StatusCodes.Status500InternalServerError,
                $"The request can't be read or stored: {problem.Message} Check TMPDIR."
            );
        }
    }

    private static async Task<RequestValues> ReadAsync(HttpContext context, ApiRoute route)
    {
        var isUpload = route.Kind is RouteKind.Upload or RouteKind.Archive;
        context.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = route.Kind switch
        {
            RouteKind.Upload => MaxUploadBytes,
            // It only passes through.
            RouteKind.Archive => null,
            _ => MaxJsonBytes,
        };
        using var body = new MemoryStream();
        if (!isUpload)
            await context.Request.Body.CopyToAsync(body, context.RequestAborted);
        return new(
            route,
            context.GetRouteValue(route.Variable ?? "") as string ?? "",
            context.Request.Query,
            body.ToArray()
        );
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
        var call = new ApiCall(context, target, route, values, horde);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, stopping);
        using var stream = route.IsStream(values)
            ? await Slot.TakeAsync(_streams, TimeSpan.Zero, $"{MaxStreams} streams are open. Close one.", end.Token)
            : null;

        // A view needs no connection of its own.
        using var command =
            route.Kind == RouteKind.View
                ? null
                : await Slot.TakeAsync(
                    _commands,
                    QueueLimit,
                    $"{MaxCommands} commands are running. Try again when one has ended.",
                    end.Token
                );
        await call.AnswerAsync(end.Token);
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
