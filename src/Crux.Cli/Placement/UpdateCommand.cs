using System.CommandLine;
using Crux.Cli.Overlay;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations.Overlay;
using Crux.Operations.Services;

namespace Crux.Cli.Placement;

/// <summary><c>crux update NAME</c>: rolls a published instance out in place of the one that runs.</summary>
internal static class UpdateCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var name = new Argument<string?>("API")
        {
            Description = "A service, or 'fulcrum' for the daemon on every node",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var to = new Option<string?>("--to")
        {
            Description = "The version to run, which may be an older one. Default: the newest published",
            HelpName = "VERSION",
        };
        var waiting = new WaitOptions("the update is done", mayForce: true);
        var command = new TaughtCommand(
            "update",
            "Rolls out a new version of a service, and reverts it if it fails.",
            Traits.InHorde | Traits.ChangesNamed
        )
        {
            Arguments = { name },
            Options = { to, options.Believe },
            Examples =
            [
                ("crux update web1 --wait", "after 'crux publish ./out --as web1_4'"),
                ("crux update status web1", "how far it is"),
                ("crux update revert web1 --wait", "back to the version before"),
                ("crux update fulcrum --wait", "Crux itself, node by node"),
            ],
        };
        waiting.AddTo(command);
        foreach (var verb in UpdateVerbs.Create(terminal, options))
            command.Add(verb);
        command
            .Reads(terminal, options, values =>
                values.Get(name) is { Length: > 0 } service
                    ? new UpdateServiceRequest(service, values.Get(to), waiting.Read(values))
                    : throw Values.Misuse(
                        "Name a service, or one of status, pause, resume, promote, revert and history"
                    )
            )
            .Answers(
                FulcrumUpdate.StartAsync,
                FulcrumUpdateJson.Of,
                (screen, request, status) => OverlayTables.WriteAfterWait(screen, request.Wait, status),
                when: request => request.Name == FulcrumUpdate.Name
            )
            .AnswersChange(ServiceUpdates.StartAsync);
        return command;
    }
}
