using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Intent.Hordes;
using Crux.Operations;
using Crux.Operations.Hordes;

namespace Crux.Cli.Hordes;

/// <summary><c>crux horde operator</c>: who may act in a horde.</summary>
internal static class GrantCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var name = new Argument<string>("NAME") { Description = "What the operator is called in 'crux audit'" };
        var all = new Option<bool>("--all-hordes")
        {
            Description = "For every present and future horde, instead of --horde",
        };
        var role = new Option<string>("--role")
        {
            Description =
                "view: read; publish: only that; deploy: both, and change what runs; admin: also operators and peers",
            Required = true,
        };
        role.CompletionSources.Add([.. HordeFormat.Roles.Keys]);
        var key = new Option<string?>("--key")
        {
            Description = "The public key from 'crux operator key'; without it NAME.operator is made here",
            HelpName = "FILE",
        };
        var add = new TaughtCommand("add", "Gives a key a role in a horde.")
        {
            Arguments = { name },
            Options = { role, key, all },
            Examples = [("crux horde operator add ci --role publish --horde shop", "makes ci.operator")],
        };
        var takeOver = Commands.OperatorCommand.TakeOver;
        var remove = new TaughtCommand("remove", "Takes an operator's role away.")
        {
            Arguments = { name },
            Options = { all, takeOver },
            Examples = [("crux horde operator remove ci --horde shop", "closes its connections")],
        };
        var list = new TaughtCommand("list", "Lists the operators of one horde, or of all.", Traits.OnlyReads)
        {
            Examples = [("crux horde operator list --horde shop", "names and roles")],
        };
        add.NeedKey(options);
        add.Reads(terminal, options, values => new NewGrant(
                ReadHolder(values),
                values.GetChoice(role)!,
                values.GetNonEmpty(key)
            ))
            .InHorde(grant => HordeOf(grant.Holder))
            .Answers(HordeOperators.AddAsync, HordeCommand.WriteNothing);
        remove.NeedKey(options);
        remove
            .Reads(terminal, options, values => new GrantRemoval(ReadHolder(values), values.Get(takeOver)))
            .InHorde(removal => HordeOf(removal.Holder))
            .Answers(HordeOperators.RemoveAsync, HordeCommand.WriteNothing);
        list.Reads(terminal, options, _ => default(NoRequest)).Answers(HordeOperators.ListAsync, WriteList);
        return new TaughtCommand("operator", "Manages the operators of hordes.", Traits.InHorde) { add, remove, list };

        GrantHolder ReadHolder(Values values) =>
            values.Get(all) && values.Has(options.Horde)
                ? throw Values.Misuse("Give either --horde or --all-hordes.")
                : new(values.Get(name)!, values.Get(all));
    }

    private static string? HordeOf(GrantHolder holder) => holder.IsOfAllHordes ? "" : null;

    private static void WriteList(Terminal terminal, NoRequest _, GrantsJson answer)
    {
        var grants = answer.Operators.ToList();
        var table = new TextTable("HORDE", "NAME", "ROLE", "KEY");
        grants.ForEach(it => table.Add(it.Horde, new Cell(it.Name, Tone.Strong), it.Role, it.Key));
        if (grants.Count > 0)
            table.Write(terminal);
        else
            terminal.Out.WriteLine("There is no operator of a horde. See 'crux horde operator add --help'.");
    }
}
