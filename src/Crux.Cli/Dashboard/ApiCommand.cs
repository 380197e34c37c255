using System.CommandLine;
using System.Net;
using Crux.Cli.Api;
using Crux.Cli.Json;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;

namespace Crux.Cli.Dashboard;

/// <summary><c>crux api</c>: the JSON API on this machine, which asks the flock as this operator.</summary>
internal static class ApiCommand
{
    private const int DefaultPort = 8301;

    public static Command Create(Terminal terminal, GlobalOptions options, Func<IReadOnlyList<ApiRoute>> routes)
    {
        var listen = DashboardCommand.ListenOption($"127.0.0.1:{DefaultPort}");
        var tokenFile = UnsetVariable.Refuse(
            new Option<string?>("--token-file")
            {
                Description =
                    $"The token that callers need; made with mode 0600 if it is missing. Default: the value of {ApiToken.Variable}",
                HelpName = "FILE",
            }
        );
        var describe = new Option<bool>("--openapi") { Description = "Print the OpenAPI document, and serve nothing" };
        var command = new TaughtCommand(
            "api",
            "Serves a JSON API for scripts on this machine, until Ctrl-C.",
            Traits.InHorde | Traits.Serves
        )
        {
            Options = { listen, tokenFile, describe },
            Examples =
            [
                ("crux api --token-file api.token", "the token can do what your key can"),
                ("crux api --openapi > openapi.json", "for a generated client"),
            ],
        };
        command.SetAction(
            (parsed, token) =>
            {
                var run = new CommandRun(terminal, options, parsed);
                return run.GuardAsync(
                    async _ =>
                    {
                        if (parsed.GetValue(describe))
                        {
                            await terminal.Out.WriteLineAsync(OpenApiDocument.Write(routes()), CancellationToken.None);
                            return ExitCode.Ok;
                        }
                        var gate = new DashboardGate(
                            ApiToken.Read(parsed.GetValue(tokenFile), terminal.Variable(ApiToken.Variable))
                        );
                        var address = parsed.GetValue(listen) ?? new(IPAddress.Loopback, DefaultPort);
                        // It goes on when nobody reads its output: a script may take the first line and close the pipe.
                        var code = await run.AskAsync(
                            (session, stop) => ServeAsync(run, session, routes(), gate, address, stop),
                            token
                        );
                        return code == ExitCode.Interrupted ? ExitCode.Ok : code;
                    },
                    token
                );
            }
        );
        return command;
    }

    private static async Task<int> ServeAsync(
        CommandRun run,
        Session session,
        IReadOnlyList<ApiRoute> routes,
        DashboardGate gate,
        IPEndPoint address,
        CancellationToken cancellationToken
    )
    {
        await using var server = await DashboardServer.StartAsync(session, routes, address, gate, cancellationToken);
        var url = server.Url + ApiRoutes.Prefix;
        run.Tell(
            () => new LinkJson(url),
            screen => screen.Out.WriteLine($"The API of {server.FlockId} runs at {url} until Ctrl-C.")
        );
        await Task.Delay(Timeout.Infinite, cancellationToken);
        return ExitCode.Ok;
    }
}
