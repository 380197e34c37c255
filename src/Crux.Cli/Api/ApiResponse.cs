using Crux.Cli.Json;
using Crux.Operations;
using Microsoft.AspNetCore.Http;

namespace Crux.Cli.Api;

/// <summary>Writes a whole JSON answer.</summary>
internal static class ApiResponse
{
    public const string ExitCodeHeader = "Crux-Exit-Code";

    public static Task FailAsync(HttpContext context, int status, string message, int? exitCode = null)
    {
        var code = exitCode ?? (status is StatusCodes.Status400BadRequest ? ExitCode.Usage : ExitCode.Refused);
        return SendAsync(context, status, CruxJson.Text(new ErrorAnswerJson(new(code, message))));
    }

    /// <summary>In a stream that has begun, this is the last line, and the status stays 200.</summary>
    public static Task SendAsync(HttpContext context, int status, string json)
    {
        if (!context.Response.HasStarted)
        {
            context.Response.StatusCode = status;
            context.Response.ContentType = "application/json";
        }
        return context.Response.WriteAsync(json + "\n", context.RequestAborted);
    }
}
