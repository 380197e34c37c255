using Crux.Cli.Text;
using Crux.Khan;
using Crux.Operations.Services;
using Crux.Placement.Commands;

namespace Crux.Cli.Placement;

/// <summary>Writes the signed commands in <c>crux audit</c>.</summary>
internal static class CommandAuditTable
{
    public static void Write(Terminal terminal, List<AuditedCommandJson> commands)
    {
        if (commands.Count == 0)
            return;
        var table = new TextTable("TAKEN", "NODE", "SIGNED", "COMMAND");
        foreach (var it in commands)
        {
            var signer =
                it.Verified ? new Cell(it.SignedBy, Tone.Good)
                : it.ArgumentsHidden ? new Cell($"{it.SignedBy} (not checked)", Tone.Strong)
                : new Cell("not by us", Tone.Bad);
            var arguments = it.ArgumentsHidden ? [CommandFormat.HiddenArguments] : it.Arguments.Select(KhanText.Quote);
            table.Add(it.TakenAt, it.Node, signer, string.Join(' ', arguments.Prepend(it.What)));
        }
        terminal.Out.WriteLine();
        table.Write(terminal);
    }
}
