using System.Text;
using System.Text.Json.Nodes;
using Crux.Cli.Api;
using Crux.Cli.Dashboard;
using Crux.Cli.Startup;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.System.Tests.Lab;

namespace Crux.Cli.Tests.Api;

/// <summary><c>crux api</c> in this process, on a free port of loopback, and a client for it.</summary>
internal sealed class ApiRun : IAsyncDisposable
{
    public const string Token = "0123456789abcdef0123456789abcdef";

    private readonly CancellationTokenSource _stop = new();
    private readonly LineWriter _output = new();
    private Task<int> _running = Task.FromResult(0);

    public HttpClient Client { get; } =
        new(new SocketsHttpHandler { UseProxy = false })
        {
            DefaultRequestHeaders = { Authorization = new("Bearer", Token) },
        };

    public static IReadOnlyList<ApiRoute> Routes { get; } = CommandTable.ListRoutes();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public static async Task<ApiRun> StartAsync(string options)
    {
        var run = new ApiRun();
        var variables = new Dictionary<string, string> { [ApiToken.Variable] = Token, ["PRIVATE"] = "of-the-server" };
        var terminal = new Terminal
        {
            Out = run._output,
            Error = run._output,
            Variable = variables.GetValueOrDefault,
        };
        run._running = CruxCommand.RunAsync(
            $"api --listen 127.0.0.1:0 --json --timeout 90s {options}".Split(' '),
            terminal,
            run._stop.Token
        );
        await Eventually.HoldsAsync(
            TimeSpan.FromSeconds(90),
            () => run._output.Lines.Count > 0 ? null : "It has printed nothing.",
            Cancel
        );
        run.Client.BaseAddress = new(
            $"{JsonNode.Parse(run._output.Lines[0])!["url"] ?? throw new InvalidOperationException(run._output.Lines[0])}/"
        );
        return run;
    }

    /// <summary>Sends "METHOD path", and checks the status and that the answer has <paramref name="part"/>.</summary>
    public async Task<JsonNode> AskAsync(string line, object? body = null, int status = 200, string part = "")
    {
        using var request = new HttpRequestMessage(new(line.Split(' ')[0]), line.Split(' ', 2)[1]);
        if (body is not null)
            request.Content = new StringContent(
                body as string ?? global::System.Text.Json.JsonSerializer.Serialize(body),
                Encoding.UTF8
            );
        // Without it, a server that refuses a large body may close the connection before the client has read why.
        request.Headers.ExpectContinue = true;
        using var response = await Client.SendAsync(request, Cancel);
        var text = await response.Content.ReadAsStringAsync(Cancel);
        Assert.True(
            (int)response.StatusCode == status && text.Contains(part, StringComparison.Ordinal),
            $"{line}: {(int)response.StatusCode} {text}"
        );
        return JsonNode.Parse(text)!;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        Assert.Equal(ExitCode.Ok, await _running);
        Assert.DoesNotContain(Token, string.Concat(_output.Lines));
        Client.Dispose();
        _output.Dispose();
        _stop.Dispose();
    }
}
