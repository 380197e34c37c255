using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Machines.Flock.Authority;
using Crux.Operations;
using Crux.Operations.Trust;

namespace Crux.Cli.Commands;

/// <summary><c>crux operator</c>: who may give orders.</summary>
internal static class OperatorCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options) => new TaughtCommand("operator", "Manages operators and their roles.")
    {
        OperatorKeyCommand.Create(terminal, options),
        CreateAdd(terminal, options),
        CreateRemove(terminal, options),
        CreateList(terminal, options),
    };

    public static Option<bool> TakeOver => new("--take-over") { Description = "Sign that operator's lists again with this key, as they are. Review them first if its key was stolen" };

    private static TaughtCommand CreateAdd(Terminal terminal, GlobalOptions options)
    {
        var name = new Argument<string>("NAME") { Description = "What the operator is called in 'crux audit'" };
        var role = new Option<string>("--role")
        {
            Description = "view: read only; operate: also running programs on every node, admission, keys, lost members and log levels; trust: also rules, revocations and the secret",
            HelpName = "view|operate|trust",
            Required = true,
            };
        role.CompletionSources.Add("view", "operate", "trust");
        var key = new Option<string?>("--key") { Description = "The operator's public key, NAME.operator.pub of 'crux operator key'; without it a key is made here, NAME.operator", HelpName = "FILE" };
        var command = new TaughtCommand("add", "Adds an operator, or changes an operator's role. Needs the root key.")
        {
            Examples =
            [
                ("crux operator add alice --role trust --key alice.operator.pub --operator-key prod.operator", "alice made her key herself: nobody else ever had it"),
                ("crux operator add night --role operate --operator-key prod.operator", "makes night.operator here"),
            ],
        };
        command.Add(name);
        command.Add(role);
        command.Add(key);
        command.NeedKey(options);
        command.Reads(terminal, options, values => new NewOperator(values.Get(name)!, ReadRole(values.Get(role)!), values.GetNonEmpty(key)))
            .Answers(OperatorChange.AddAsync, changed => changed.Change, WriteAdded);
        return command;
    }

    private static TaughtCommand CreateRemove(Terminal terminal, GlobalOptions options)
    {
        var name = new Argument<string>("NAME") { Description = "As 'crux operator list' shows it" };
        var command = new TaughtCommand("remove", "Removes an operator: nodes reject its key and close its connections. Needs the root key.")
        {
            Examples = [("crux operator remove night --operator-key prod.operator", "its earlier orders stay in effect, and its lists are named"), ("crux operator remove night --take-over", "its lists keep failing over")],
        };
        var takeOver = TakeOver;
        command.Add(name);
        command.Add(takeOver);
        command.NeedKey(options);
        command.Reads(terminal, options, values => new OperatorRemoval(values.Get(name)!, values.Get(takeOver)))
            .Answers(OperatorChange.RemoveAsync, changed => changed.Change, WriteRemoved);
        return command;
    }

    private static TaughtCommand CreateList(Terminal terminal, GlobalOptions options)
    {
        var command = new TaughtCommand("list", "Lists the operators and their roles.", Traits.OnlyReads)
        {
            Examples = [("crux operator list", "names and roles"), ("crux operator list --json | jq -r '.operators[].name'", "for a script")],
        };
        command.Reads(terminal, options, _ => default(NoRequest))
            .Answers(OperatorChange.ListAsync, WriteList);
        return command;
    }

    private static OperatorRole ReadRole(string word) =>
        word.Trim().ToLowerInvariant() switch
        {
            "view" => OperatorRole.View,
            "operate" => OperatorRole.Operate,
            "trust" => OperatorRole.Trust,
            _ => throw Values.Misuse($"'{word}' is no role: use view, operate or trust."),
        };

    private static void WriteAdded(Terminal terminal, NewOperator request, ChangedRoster changed)
    {
        var ((_, name, role, made, _), after, spread) = changed;
                terminal.Out.WriteLine($"Operator '{name}' has the role '{role}'; {spread}.");
                terminal.Out.WriteLine($"Operators now: {after}.");
                if (made is not null)
                    Paragraph.Write(terminal.Out, terminal, new Cell(" "), $"{made} is the key: hand it over securely, and keep no copy.");
    }

    private static void WriteRemoved(Terminal terminal, OperatorRemoval request, ChangedRoster changed)
    {
        var name = request.Name;
        var (_, after, spread) = changed;
                terminal.Out.WriteLine($"Operator '{name}' may give no more orders; {spread}.");
                terminal.Out.WriteLine($"Operators now: {after}.");
    }

    private static void WriteList(Terminal terminal, NoRequest _, OperatorsJson answer)
    {
        var (root, operators) = answer;
                var table = new TextTable("NAME", "ROLE", "KEY");
                if (root.Length > 0)
                    table.Add(new Cell("-", Tone.Faint), "root", root);
                foreach (var it in operators)
                    table.Add(new Cell(it.Name, Tone.Strong), it.Role, it.Key);
                table.Write(terminal);
    }
}
