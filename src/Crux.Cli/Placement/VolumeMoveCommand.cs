using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations.Services;

namespace Crux.Cli.Placement;

/// <summary><c>crux volume move</c>.</summary>
internal static class VolumeMoveCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var id = new Argument<string>("VOLUME") { Description = "As 'crux volume ls' shows it: db1.0.data" };
        var to = new Option<string?>("--to")
        {
            Description = "The new node. Default: that of the other copy, or the one that the planner chooses",
            HelpName = "NODE",
        };
        var cancel = new Option<bool>("--cancel") { Description = "Undo its move, unless the new node has taken over" };
        var waiting = new WaitOptions("its instance serves on the new node", mayForce: true);
        var command = new TaughtCommand(
            "move",
            "Moves an instance with all its volumes to another node, or to their other copy."
        )
        {
            Arguments = { id },
            Options = { to, cancel },
            Examples =
            [
                ("crux volume move db1.0.data --to n3 --wait", "it stops only for the last changes"),
                ("crux volume move db1.0.data --cancel", "it stays where it was"),
            ],
        };
        waiting.AddTo(command);
        command
            .Reads(terminal, options, values => new VolumeMoveRequest(
                values.GetNonEmpty(id)!,
                values.Get(to),
                values.Get(cancel),
                waiting.Read(values)
            ))
            .AnswersChange(VolumeMoving.MoveAsync);
        return command;
    }
}
