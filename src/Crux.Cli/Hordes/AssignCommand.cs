using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations.Hordes;

namespace Crux.Cli.Hordes;

/// <summary><c>crux node assign</c>: the attributes that decide which hordes a node is in.</summary>
internal static class AssignCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var words = new Argument<string[]>("NODE... KEY=VALUE...")
        {
            Description = "Without any, it lists what is assigned",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var unset = new Option<string[]>("--unset") { Description = "Remove these attributes", HelpName = "KEY,..." };
        var clear = new Option<bool>("--clear") { Description = "Remove all assigned attributes" };
        var command = new TaughtCommand(
            "assign",
            "Signs attributes of nodes. Only these decide which hordes a node is in."
        )
        {
            Arguments = { words },
            Options = { unset, clear, options.AllowStop, options.Believe },
            Examples =
            [
                ("crux node assign n1 n2 pool=web", "also signs their names and racks"),
                ("crux node assign n2 --unset pool", "its instances of that horde move"),
                ("crux node assign", "list"),
            ],
        };
        command.Reads(terminal, options, Read).Answers(NodeAssignments.AssignAsync, Write);
        return command;

        AttributeAssignment Read(Values values)
        {
            var isPair = (values.Get(words) ?? []).ToLookup(word => word.Contains('=', StringComparison.Ordinal));
            var pairs = isPair[true].Select(word => word.Split('=', 2)).Select(pair => (pair[0], pair[1]));
            return new([.. isPair[false]], [.. pairs], HordeClient.Split(values.Get(unset)), values.Get(clear));
        }
    }

    private static void Write(Terminal terminal, AttributeAssignment _, AssignedJson answer)
    {
        var rows = answer.Nodes;
        var table = new TextTable("NODE", "ASSIGNED");
        foreach (var row in rows)
            table.Add(
                row.Id,
                string.Join(' ', row.Attributes.Select(it => $"{it.Key}={it.Value}").DefaultIfEmpty("-"))
            );
        if (rows.Count > 0)
            table.Write(terminal);
        else
            terminal.Out.WriteLine("No attribute is assigned. See 'crux node assign --help'.");
    }
}
