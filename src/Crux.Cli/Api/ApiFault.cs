using Crux.Operations;
using Microsoft.AspNetCore.Http;

namespace Crux.Cli.Api;

/// <summary>Why the API refuses a request. The message says what to do.</summary>
internal sealed class ApiFault(int status, string message) : Exception(message)
{
    public int Status => status;

    public static ApiFault BadRequest(string message) => new(StatusCodes.Status400BadRequest, message);

    /// <summary>The status for a command that has failed.</summary>
    public static int StatusOf(int exitCode, bool isRead, bool wasDenied) =>
        exitCode switch
        {
            _ when wasDenied => StatusCodes.Status403Forbidden,
            ExitCode.No => isRead ? StatusCodes.Status404NotFound : StatusCodes.Status409Conflict,
            ExitCode.Usage => StatusCodes.Status400BadRequest,
            ExitCode.Unreachable => StatusCodes.Status502BadGateway,
            ExitCode.Timeout => StatusCodes.Status504GatewayTimeout,
            ExitCode.Interrupted => StatusCodes.Status503ServiceUnavailable,
            _ => StatusCodes.Status422UnprocessableEntity,
        };
}
