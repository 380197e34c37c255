using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations.Lists;

namespace Crux.Cli.Placement;

/// <summary><c>crux scale</c>: signs the applied list again with another count for one service.</summary>
internal static class ScaleCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var name = ChangeCommands.ServiceArgument();
        var count = new Argument<int>("COUNT")
        {
            Description = "How many instances; 0 stops the service and keeps its volumes",
        };
        var dryRun = new Option<bool>("--dry-run") { Description = "Show the plan, and change nothing" };
        var (switchVolumes, plan) = (ChangeFlags.SwitchVolumes, ConditionOptions.Plan());
        var waiting = new WaitOptions("that many serve", mayForce: true);
        var command = new TaughtCommand(
            "scale",
            "Changes the count of a service in its applied list. The list's file then differs. It turns off scaling by load.",
            Traits.InHorde | Traits.ChangesNamed,
            checkWith: "crux lists"
        )
        {
            Arguments = { name, count },
            Options = { dryRun, options.AllowStop, switchVolumes, plan },
            Examples =
            [
                ("crux scale web1 5 --wait", "running instances stay as they are"),
                ("crux scale web1 0", "stop it for now"),
            ],
        };
        waiting.AddTo(command);
        command.NeedKey(options);
        command
            .Reads(terminal, options, values => new ScaleRequest(
                values.GetNonEmpty(name)!,
                values.Get(count),
                values.Get(dryRun),
                new(new(values.Get(switchVolumes)), new(PlanId: values.GetNonEmpty(plan)), waiting.Read(values))
            ))
            .Answers(
                Scaling.PlanAsync,
                PlanJson.Of,
                (screen, _, planned) => PreviewCommands.Write(screen, planned.Preview),
                when: request => request.IsDryRun
            )
            .AnswersChange(Scaling.ScaleAsync);
        return command;
    }
}
