using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations.Trust;

namespace Crux.Cli.Commands;

/// <summary><c>crux trust</c>: who may call whom.</summary>
internal static class TrustCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options) => new TaughtCommand("trust", "Manages access rules between services, and revokes keys.")
    {
        CreateRules(terminal, options),
        TrustChangeCommands.CreateRule(terminal, options, TrustEffect.Allow),
        TrustChangeCommands.CreateRule(terminal, options, TrustEffect.Deny),
        TrustChangeCommands.CreateDrop(terminal, options),
        TrustChangeCommands.CreateMode(terminal, options),
        TrustRevokeCommand.Create(terminal, options),
        TrustKeyCommands.CreateRestore(terminal, options),
        TrustSeenCommands.CreateWhy(terminal, options),
        TrustSeenCommands.CreateLog(terminal, options),
        TrustSeenCommands.CreateLearn(terminal, options),
        TrustRotateCommand.Create(terminal, options),
    };

    private static TaughtCommand CreateRules(Terminal terminal, GlobalOptions options)
    {
        var all = new Option<bool>("--all") { Description = "Show the rules about Crux's own services too" };
        var command = new TaughtCommand("rules", "Shows the access rules and modes.", Traits.OnlyReads)
        {
            Examples = [("crux trust rules", "what the operator said"), ("crux trust rules --all", "and what comes with Crux"), ("crux trust rules --json | jq -r '.rules[].id'", "for 'crux trust drop'")],
        };
        command.Add(all);
        command.Reads(terminal, options, values => values.Get(all))
            .Answers(AccessRules.ListAsync, RulesJson.Of, (screen, _, listing) => Write(listing.Sheet, listing.Mode, listing.Rules, screen));
        return command;
    }

    private static void Write(RuleSheet sheet, TrustMode? mode, List<(TrustRule Rule, bool BuiltIn)> rules, Terminal terminal)
    {
        terminal.Out.WriteLine(sheet.Source is { } source
            ? $"Revision {sheet.Set.Revision}, by the operator's order {source.Order.Sequence}."
            : sheet.Reply.Missing ? "This node has no rules."
            : "No rules are set: every process of the flock may call every service, and the nodes record the calls.");
        if (sheet.Source is not null)
            terminal.Out.WriteLine(Meaning(mode));
        foreach (var (target, own) in sheet.Set.Modes.Where(it => it.Key.IsNamed || it.Key.Group != TrustParty.Any))
            terminal.Out.WriteLine($"Mode of {target}: {RuleSheet.Word(own)}.");
        foreach (var ban in sheet.Set.Bans)
            terminal.Out.WriteLine($"Revoked: {ban}, by revision {ban.Since}{(ban.IsForGood ? "" : "; newer keys count")}.");
        if (rules.Count == 0)
            return;
        var table = new TextTable("ID", "EFFECT", "FROM", "TO", "METHODS");
        foreach (var (rule, builtIn) in rules)
        {
            table.Add(
                new Cell(builtIn ? "built-in" : RuleSheet.IdOf(rule), builtIn ? Tone.Faint : Tone.Plain),
                rule.Effect == TrustEffect.Allow ? new Cell("allow", Tone.Good) : new Cell("deny", Tone.Bad),
                new Cell(rule.From.ToString(), Tone.Strong), new Cell(rule.To.ToString(), Tone.Strong), rule.Methods.IsEmpty ? "all" : string.Join(", ", rule.Methods));
        }
        table.Write(terminal);
    }

    private static string Meaning(TrustMode? mode) => mode switch
    {
        TrustMode.Strict => "Mode strict: what no rule allows is refused.",
        TrustMode.Warn => "Mode warn: calls that match no rule pass, with a warning.",
        TrustMode.Learn => "Mode learn: calls that match no rule pass, and are recorded.",
        _ => "No mode is set: a service named by an allow rule is strict, and all others are in learn mode. 'crux trust mode strict' closes the rest.",
    };
}
