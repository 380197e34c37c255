using System.CommandLine;
using Crux.Cli.Compose;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations.Lists;

namespace Crux.Cli.Placement;

/// <summary><c>crux apply</c>: signs a list, and makes it what should run.</summary>
internal static class ApplyCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var waiting = new WaitOptions("everything in the list serves", mayForce: true);
        var (revision, plan) = (ConditionOptions.Revision(), ConditionOptions.Plan());
        var command = new TaughtCommand(
            "apply",
            "Makes a list or a Compose file what should run, in place of the list of the same name.",
            Traits.InHorde,
            checkWith: "crux lists"
        )
        {
            Options = { options.AllowStop, revision, plan },
            Examples =
            [
                ("crux apply shop.khan --wait", "see 'crux plan' first for what it will change"),
                ("crux apply compose.yaml --wait", "also sets its secrets"),
                ("crux apply compose.yaml --only web", "as 'docker compose up web'; the other services stay"),
            ],
        };
        var project = new ProjectOptions(
            command,
            "FILE",
            "A list, whose name is the file's without the extension; or a Compose file"
        );
        project.AddOnly(command);
        var flags = new ChangeFlags(command);
        waiting.AddTo(command);
        command.NeedKey(options);
        command
            .Reads(terminal, options, values => new ApplyListRequest(
                project.Read(values),
                new(flags.Read(values), new(values.Get(revision), values.GetNonEmpty(plan)), waiting.Read(values))
            ))
            .AnswersChange(ListChanges.ApplyAsync);
        return command;
    }
}
