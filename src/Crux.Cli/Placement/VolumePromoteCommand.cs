using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations.Services;

namespace Crux.Cli.Placement;

/// <summary><c>crux volume promote</c>.</summary>
internal static class VolumePromoteCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var id = new Argument<string>("VOLUME") { Description = "As 'crux volume ls' shows it: db1.0.data" };
        var node = new Option<string?>("--node")
        {
            Description = "The node whose copy is to serve",
            HelpName = "NODE",
            Required = true,
        };
        var force = new Option<bool>("--force") { Description = "Do it, and accept the loss of what that copy lacks" };
        var waiting = new WaitOptions("its instances serve on that node");
        var command = new TaughtCommand("promote", "Lets a copy serve that is not known to have every write.")
        {
            Arguments = { id },
            Options = { node, force },
            Examples =
            [
                ("crux volume promote db1.0.data --node n2", "only says what would be lost"),
                ("crux volume promote db1.0.data --node n2 --force", "the other machine is gone for good"),
            ],
        };
        command.NeedKey(options);
        waiting.AddTo(command);
        command
            .Reads(terminal, options, values => new PromotionRequest(
                values.GetNonEmpty(id)!,
                values.GetNonEmpty(node)!,
                values.Get(force),
                waiting.Read(values)
            ))
            .AnswersChange(VolumePromotion.PromoteAsync);
        return command;
    }
}
