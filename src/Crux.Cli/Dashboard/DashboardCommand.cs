using System.CommandLine;
using System.Net;
using Crux.Cli.Api;
using Crux.Cli.Json;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;

namespace Crux.Cli.Dashboard;

/// <summary><c>crux dashboard</c>: a web page on this machine, which asks the flock as this operator.</summary>
internal static class DashboardCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options, Func<IReadOnlyList<ApiRoute>> routes)
    {
        var listen = ListenOption("a free port on 127.0.0.1");
        var command = new TaughtCommand(
            "dashboard",
            "Serves a web page of the flock on this machine, until Ctrl-C.",
            Traits.InHorde | Traits.Serves
        )
        {
            Options = { listen },
            Examples =
            [
                ("crux dashboard", "then open the link"),
                ("crux dashboard --host 10.0.0.2 --operator-key alice.operator", "from your own machine"),
            ],
        };
        command.SetAction(
            async (parsed, token) =>
            {
                var run = new CommandRun(terminal, options, parsed);
                var address = parsed.GetValue(listen) ?? new(IPAddress.Loopback, 0);
                return await run.FollowAsync(
                    end => run.AskAsync((session, stop) => ServeAsync(run, session, routes(), address, stop), end),
                    token
                );
            }
        );
        return command;
    }

    public static Option<IPEndPoint?> ListenOption(string byDefault) =>
        new("--listen")
        {
            Description = $"A loopback address and port. Default: {byDefault}",
            HelpName = "ADDRESS:PORT",
            CustomParser = result =>
            {
                var text = result.Tokens.Single().Value;
                var numeric = text.Trim().Replace("localhost:", "127.0.0.1:", StringComparison.OrdinalIgnoreCase);
                if (!text.Contains(':') || !IPEndPoint.TryParse(numeric, out var address))
                    result.AddError($"--listen is '{text}': write an address and a port, such as 127.0.0.1:8300.");
                else if (!IPAddress.IsLoopback(address.Address))
                    result.AddError(
                        "This server acts as you and has no TLS, so it listens only on loopback. "
                            + "Run it on your own machine with --host, or forward its port with 'ssh -L'."
                    );
                else
                    return address;
                return null;
            },
        };

    private static async Task<int> ServeAsync(
        CommandRun run,
        Session session,
        IReadOnlyList<ApiRoute> routes,
        IPEndPoint address,
        CancellationToken cancellationToken
    )
    {
        var gate = new DashboardGate();
        await using var server = await DashboardServer.StartAsync(session, routes, address, gate, cancellationToken);
        var title = $"The dashboard of {server.FlockId} runs until Ctrl-C. This link works once:";
        await foreach (var token in gate.WatchTokenAsync(cancellationToken))
        {
            var url = $"{server.Url}/#token={token}";
            run.Tell(
                () => new LinkJson(url),
                screen => screen.Out.WriteLine($"{new Cell(title).Text}\n  {new Cell(url, Tone.Strong).For(screen)}")
            );
            title = "A browser has signed in. For another one:";
        }
        return ExitCode.Ok;
    }
}
