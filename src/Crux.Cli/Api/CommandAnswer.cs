using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Crux.Cli.Json;
using Microsoft.AspNetCore.Http;

namespace Crux.Cli.Api;

/// <summary>Sends what a command writes with <c>--json</c> as the response.</summary>
internal sealed class CommandAnswer(HttpContext context, Terminal terminal)
{
    public const string ExitCodeHeader = "Crux-Exit-Code",
        LinesType = "application/x-ndjson";

    private const string ErrorStart = """{"error":""";

    /// <summary>A stream with no line yet begins after this time. A later error is then its last line, with the status 200.</summary>
    private static readonly TimeSpan FirstLineLimit = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();

    /// <summary>Sends one object when the command has ended.</summary>
    public async Task SendAsync(Func<Terminal, CancellationToken, Task<int>> run, CancellationToken cancellationToken)
    {
        // Only the last line counts: after an error in the middle of a long answer, that is the error.
        string? last = null;
        await using var output = new LineSink(line => last = line);
        var code = await run(terminal with { Out = output }, cancellationToken);
        context.Response.Headers[ExitCodeHeader] = code.ToString(CultureInfo.InvariantCulture);
        if (last is null)
        {
            var message =
                "The command ended without an answer, because crux is stopping. A change may stand: see GET /api/v1/events.";
            await ApiServer.FailAsync(context, StatusCodes.Status503ServiceUnavailable, message, code);
            return;
        }
        await ApiServer.SendAsync(
            context,
            code == ExitCode.Ok ? StatusCodes.Status200OK : StatusOf(last),
            terminal.Caller!.Folder.Shorten(last)
        );
    }

    /// <summary>Sends each line as it comes. What the command writes to standard error becomes a line with the key <c>warning</c>.</summary>
    public async Task StreamAsync(Func<Terminal, CancellationToken, Task<int>> run, CancellationToken cancellationToken)
    {
        await using var output = new LineSink(Write);
        await using var warnings = new LineSink(line =>
            Write(CruxJson.Text(new JsonObject { ["warning"] = line.TrimStart('!', ' ') }))
        );
        var running = run(terminal with { Out = output, Error = warnings }, cancellationToken);
        await ((Task)running.WaitAsync(FirstLineLimit, CancellationToken.None)).ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing
        );
        if (!running.IsFaulted)
            Write(null);
        await running;
    }

    // The commands write synchronously, so a slow reader holds one thread. The limit on streams bounds that.
    private void Write(string? line)
    {
        lock (_gate)
        {
            var response = context.Response;
            if (!response.HasStarted)
            {
                response.StatusCode =
                    line?.StartsWith(ErrorStart, StringComparison.Ordinal) == true
                        ? StatusOf(line)
                        : StatusCodes.Status200OK;
                response.ContentType = response.StatusCode == StatusCodes.Status200OK ? LinesType : "application/json";
                response.StartAsync().GetAwaiter().GetResult();
            }
            response
                .BodyWriter.WriteAsync(line is null ? default : Encoding.UTF8.GetBytes(line + "\n"))
                .AsTask()
                .GetAwaiter()
                .GetResult();
        }
    }

    // An answer without an error is a success whatever the exit code, such as a plan in which an instance has no node.
    private int StatusOf(string answer)
    {
        using var document = JsonDocument.Parse(answer);
        return document.RootElement.TryGetProperty("error", out var error) && error.ValueKind == JsonValueKind.Object
            ? ApiFault.StatusOf(
                error.GetProperty("exitCode").GetInt32(),
                HttpMethods.IsGet(context.Request.Method),
                terminal.Caller!.Signer.WasDenied
            )
            : StatusCodes.Status200OK;
    }

    private sealed class LineSink(Action<string> take) : TextWriter
    {
        private readonly StringBuilder _line = new();

        public override Encoding Encoding => Encoding.UTF8;

        public override void Write(char value)
        {
            if (value != '\n')
            {
                _line.Append(value);
                return;
            }
            if (_line.Length > 0)
                take(_line.ToString());
            _line.Clear();
        }
    }
}
