using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations.Flock;
using Crux.Operations.Trust;

namespace Crux.Cli.Commands;

/// <summary><c>crux operator key</c>: makes an operator's key where the operator is. Needs no node.</summary>
internal static class OperatorKeyCommand
{
    public static TaughtCommand Create(Terminal terminal, GlobalOptions options)
    {
        var name = new Argument<string>("NAME") { Description = "Your operator name" };
        var folder = OutOption.Folder();
        var command = new TaughtCommand("key", "Creates an operator key pair. Keep NAME.operator, and send NAME.operator.pub to the holder of the root key.")
        {
            Examples = [("crux operator key alice", "then send alice.operator.pub, over a channel that you trust")],
        };
        command.Add(name);
        command.Add(folder);
        command.Reads(terminal, options, values => new NewKeyFiles(values.Get(name)!, values.GetNonEmpty(folder)!))
            .WithoutNode().Answers(OperatorKeys.CreateAsync, Write);
        return command;
    }

    private static void Write(Terminal terminal, NewKeyFiles files, OperatorKeyJson made)
    {
        var (name, path, publicPath, _) = made;
                terminal.Out.WriteLine($"{new Cell(path, Tone.Strong).For(terminal)}");
                Paragraph.Write(terminal.Out, terminal, new Cell(" "), "stays with you: it signs what you order.");
                terminal.Out.WriteLine($"{new Cell(publicPath, Tone.Strong).For(terminal)}");
                Paragraph.Write(terminal.Out, terminal, new Cell(" "), $"for whoever holds the root key: crux operator add {name} --role ROLE --key {Path.GetFileName(publicPath)}");
    }
}
