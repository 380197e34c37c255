using System.CommandLine;
using Crux.Cli.Compose;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Operations.Drains;
using Crux.Operations.Lists;
using Crux.Operations.Services;

namespace Crux.Cli.Placement;

/// <summary>The changes of intent that need no signature: <c>delete</c>, <c>restart</c>, <c>rebalance</c>, <c>node drain</c> and <c>node undrain</c>.</summary>
internal static class ChangeCommands
{
    public static Command CreateDelete(Terminal terminal, GlobalOptions options)
    {
        var waiting = new WaitOptions("its processes have exited");
        var command = new TaughtCommand(
            "delete",
            "Deletes a list, and stops what it ran.",
            Traits.InHorde | Traits.ChangesNamed,
            checkWith: "crux lists"
        )
        {
            Examples = [("crux delete shop --wait", "what was published stays")],
        };
        var project = new ProjectOptions(
            command,
            "LIST",
            "A name from 'crux lists', or a Compose file",
            canSkip: false
        );
        command.Add(options.AllowStop);
        var revision = ConditionOptions.Revision();
        command.Add(revision);
        waiting.AddTo(command);
        command
            .Reads(terminal, options, values => new DeleteListRequest(
                project.Read(values),
                values.Get(revision),
                waiting.Read(values)
            ))
            .AnswersChange(ListChanges.DeleteAsync);
        return command;
    }

    public static Command CreateRestart(Terminal terminal, GlobalOptions options)
    {
        var service = ServiceArgument();
        var waiting = new WaitOptions("all its instances are replaced", mayForce: true);
        var back = new Option<bool>("--back")
        {
            Description = "On the node that it had to leave, at whose port its clients know it",
        };
        var command = new TaughtCommand(
            "restart",
            "Replaces a service's instances, a quarter at a time.",
            Traits.InHorde | Traits.ChangesNamed,
            checkWith: "crux ps"
        )
        {
            Arguments = { service },
            Options = { back },
            Examples = [("crux restart web1 --wait", "a Compose container keeps its own files")],
        };
        waiting.AddTo(command);
        command
            .Reads(terminal, options, values => new RestartRequest(
                values.GetNonEmpty(service)!,
                waiting.Read(values),
                values.Get(back)
            ))
            .AnswersChange(ServiceChanges.RestartAsync);
        return command;
    }

    public static Command CreateRebalance(Terminal terminal, GlobalOptions options)
    {
        var waiting = new WaitOptions("no instance is left to move", mayForce: true);
        var command = new TaughtCommand(
            "rebalance",
            "Moves instances to better nodes, a few at a time.",
            checkWith: "crux ps"
        )
        {
            Examples = [("crux rebalance --wait", "after adding or undraining nodes")],
        };
        waiting.AddTo(command);
        command.Reads(terminal, options, waiting.Read).AnswersChange(ServiceChanges.RebalanceAsync);
        return command;
    }

    public static Command CreateDrain(Terminal terminal, GlobalOptions options)
    {
        var node = NodeArgument();
        var waiting = new WaitOptions("every process of the lists on it has exited", mayForce: true);
        var moves = new Option<bool>("--move-volumes")
        {
            Description = "Also move its volumes, one instance of a service at a time",
        };
        var command = new TaughtCommand(
            "drain",
            "Moves a node's instances elsewhere, and places no new ones on it.",
            checkWith: "crux ps"
        )
        {
            Arguments = { node },
            Options = { moves },
            Examples =
            [
                ("crux node drain n2 --wait", "before maintenance"),
                ("crux node drain n2 --move-volumes --wait", "before it is retired"),
            ],
        };
        waiting.AddTo(command);
        command
            .Reads(terminal, options, values => new NodeDrainRequest(
                values.GetNonEmpty(node)!,
                values.Get(moves),
                waiting.Read(values)
            ))
            .AnswersChange(NodeDrains.DrainAsync);
        return command;
    }

    public static Command CreateUndrain(Terminal terminal, GlobalOptions options)
    {
        var node = NodeArgument();
        var command = new TaughtCommand("undrain", "Lets a drained node take instances again.", checkWith: "crux ps")
        {
            Arguments = { node },
            Examples = [("crux node undrain n2", "then 'crux rebalance' moves work back")],
        };
        command
            .Reads(terminal, options, values => values.GetNonEmpty(node)!)
            .Answers(NodeDrains.UndrainAsync, (screen, name, change) =>
                screen.Out.WriteLine(
                    change.Changed
                        ? $"{name} takes instances again. 'crux rebalance' moves some to it."
                        : $"{name} was not draining."
                )
            );
        return command;
    }

    public static Argument<string> ServiceArgument() =>
        new Argument<string>("SERVICE") { Description = "A service, as its list names it" };

    private static Argument<string> NodeArgument() => new Argument<string>("NODE") { Description = NodeNames.InWords };
}
