using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Operations.Flock;
using Command = System.CommandLine.Command;

namespace Crux.Cli.Commands;

/// <summary><c>crux node safe-to-stop</c>: whether the voters and the keepers of group info keep their majorities without a node.</summary>
internal static class NodeSafeToStopCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var target = new System.CommandLine.Argument<string>("NODE") { Description = NodeNames.InWords };
        var allowsStop = new System.CommandLine.Option<bool>("--allow-stop")
        {
            Description = "Accept that services which no other node can take are down meanwhile",
        };
        var command = new TaughtCommand(
            "safe-to-stop",
            "Says whether a node can be powered off without the loss of a quorum, of a service, or of the only current copy of a volume. Exit code 1 if not.",
            Traits.OnlyReads | Traits.OnNamedNode
        )
        {
            Examples =
            [
                ("crux node safe-to-stop node7", "ask once"),
                ("until crux node safe-to-stop node7; do sleep 1; done", "wait, in a rolling restart"),
            ],
        };
        command.Add(target);
        command.Add(allowsStop);
        command
            .Reads(terminal, options, values => new SafeToStopRequest(
                values.GetNonEmpty(target)!,
                values.Get(allowsStop)
            ))
            .Answers(QuorumCheck.CheckAsync, Write);
        return command;
    }

    private static void Write(Terminal terminal, SafeToStopRequest _, SafeToStopJson answer)
    {
        terminal.Out.WriteLine($"It is {(answer.Safe ? "" : "not ")}safe to stop {answer.Node}.");
        foreach (var reason in answer.Reasons)
            Paragraph.Write(terminal.Out, terminal, new Cell("!", Tone.Bad), reason);
    }
}
