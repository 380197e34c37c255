using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations.Services;

namespace Crux.Cli.Placement;

/// <summary><c>crux connect</c>: a local port that leads to a service.</summary>
internal static class ConnectCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var name = new Argument<string>("API")
        {
            Description = "A service, or one version of it; add :PORT for a certain port",
        };
        var listen = new Option<string>("--listen")
        {
            Description = "An IPv4 loopback address; port 0 takes a free one",
            HelpName = "ADDRESS:PORT",
            DefaultValueFactory = _ => "127.0.0.1:0",
        };
        var command = new TaughtCommand(
            "connect",
            "Opens a local port that leads to a service, until Ctrl-C.",
            Traits.InHorde
        )
        {
            Arguments = { name },
            Options = { listen },
            Examples =
            [
                ("crux connect db1 --listen 127.0.0.1:5432", "then: psql -h 127.0.0.1"),
                ("crux connect shop-queue:15672", "one of several ports"),
            ],
        };
        command
            .Reads(terminal, options, values => (Name: values.GetNonEmpty(name)!, Listen: values.Get(listen)!))
            .Serves()
            .Streams<ConnectJson, ConnectJson>(
                (session, request, opened, stop) =>
                    LocalPort.ServeAsync(session, request.Name, request.Listen, opened, stop),
                port => port,
                (screen, request, port) =>
                    screen.Out.WriteLine(
                        $"{port.Address} leads to {request.Name}, for this user and root. Ctrl-C ends it."
                    ),
                isEndless: _ => true
            );
        return command;
    }
}
