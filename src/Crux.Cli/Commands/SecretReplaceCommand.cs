using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations.Flock;

namespace Crux.Cli.Commands;

/// <summary><c>crux secret replace</c>: the old flock file lets nobody in any more; members stay.</summary>
internal static class SecretReplaceCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var file = OutOption.File("The new flock file, for new machines");
        var yes = new Option<bool>("--yes") { Description = "Proceed although members are unreachable; each of them will need the new file" };
        var command = new TaughtCommand("replace", "Creates a new flock file and stops admitting nodes with the old one. Current members need no change.")
        {
            Examples = [("crux secret replace --out prod-2.flock --operator-key prod.operator --timeout 1m", "waits until the old one is closed")],
        };
        command.Add(file);
        command.Add(yes);
        command.NeedKey(options);
        command.Reads(terminal, options, values => new NewFlockFile(values.GetNonEmpty(file)!, values.Get(yes)))
            .Answers(SecretReplacement.ReplaceAsync, Write);
        return command;
    }

    private static void Write(Terminal terminal, NewFlockFile request, SecretReplacedJson replaced)
    {
        var (path, fingerprint, tag, _, isDone) = replaced;
                terminal.Out.WriteLine($"{new Cell(path, Tone.Strong).For(terminal)}");
                Paragraph.Write(terminal.Out, terminal, new Cell(" "), $"for new machines (fingerprint {fingerprint}). "
                    + (isDone ? "The old file lets nobody in any more." : $"The old file stops working once 'crux key show' says secret tag {tag}; if new keys come without it, run this again."));
    }
}
