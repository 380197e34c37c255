using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations.Trust;

namespace Crux.Cli.Commands;

/// <summary><c>crux trust allow</c>, <c>deny</c>, <c>drop</c> and <c>mode</c>: what changes who may call whom.</summary>
internal static class TrustChangeCommands
{
    private const string PartyInWords = "an api ('galumph2'), a version ('galumph2_3'), a client's name, or '*'; with GROUP/ before it for another group";

    public static TaughtCommand CreateRule(Terminal terminal, GlobalOptions options, TrustEffect effect)
    {
        var name = effect == TrustEffect.Allow ? "allow" : "deny";
        var from = new Argument<string>("FROM") { Description = $"Who calls: {PartyInWords}" };
        var to = new Argument<string>("TO") { Description = "The service that is called, written like FROM" };
        var methods = new Argument<string[]>("METHOD") { Description = "'Greet', 'galumph.Galumph/Greet' or 'galumph.Galumph/*'; none: all", Arity = ArgumentArity.ZeroOrMore };
        var command = new TaughtCommand(name, effect == TrustEffect.Allow ? "Allows a caller to call a service." : "Denies a caller access to a service. This overrides allow rules and ends running calls.")
        {
            Examples = effect == TrustEffect.Allow
                ? [("crux trust allow web galumph2 --operator-key prod.operator", "every method"), ("crux trust allow batch/report galumph2 Table --operator-key prod.operator", "one, from another group")]
                : [("crux trust deny web galumph2 Register --operator-key prod.operator", "one method"), ("crux trust deny web '*' --operator-key prod.operator", "everything: a compromised caller")],
        };
        command.Add(from);
        command.Add(to);
        command.Add(methods);
        command.NeedKey(options);
        command.Reads(terminal, options, values => new NewRule(effect, values.Get(from)!, values.Get(to)!, values.Get(methods) ?? []))
            .Answers(AccessRules.AddAsync, RuleChangesJson.Of, Write);
        return command;
    }

    public static TaughtCommand CreateDrop(Terminal terminal, GlobalOptions options)
    {
        var ids = new Argument<string[]>("ID") { Description = "Rules by their id, as 'crux trust rules' shows them", Arity = ArgumentArity.OneOrMore };
        var command = new TaughtCommand("drop", "Removes rules. In strict mode, running calls that no other rule allows are ended.") { Examples = [("crux trust drop 3fa94c01 --operator-key prod.operator", "remove one rule")] };
        command.Add(ids);
        command.NeedKey(options);
        command.Reads(terminal, options, values => values.Get(ids)!)
            .Answers(AccessRules.DropAsync, RuleChangesJson.Of, Write);
        return command;
    }

    public static TaughtCommand CreateMode(Terminal terminal, GlobalOptions options)
    {
        var mode = new Argument<string>("MODE") { Description = "What happens to calls that match no rule: learn (allow and record), warn (allow with a warning), strict (refuse), or unset" };
        mode.CompletionSources.Add("learn", "warn", "strict", "unset");
        var target = new Argument<string>("TO") { Description = "The api or version that is called; omit it for the whole flock", Arity = ArgumentArity.ZeroOrOne };
        var command = new TaughtCommand("mode", "Sets what happens to calls that match no rule.")
        {
            Examples = [("crux trust mode strict --operator-key prod.operator", "default deny, everywhere"), ("crux trust mode warn galumph2 --operator-key prod.operator", "try the rules of one service first")],
        };
        command.Add(mode);
        command.Add(target);
        command.NeedKey(options);
        command.Reads(terminal, options, values => new NewTrustMode(ReadMode(values.Get(mode)!), values.Get(target)))
            .Answers(AccessRules.SetModeAsync, RuleChangesJson.Of, Write);
        return command;
    }

    public static void Write<TRequest>(Terminal terminal, TRequest _, ChangedRules changed)
    {
        foreach (var change in changed.Changes)
            terminal.Out.WriteLine(change.ToString());
        WriteRevision(terminal, changed);
    }

    public static void WriteRevision(Terminal terminal, ChangedRules changed) =>
        terminal.Out.WriteLine($"Revision {changed.Revision}, order {changed.Sequence}; {changed.Spread}.");

    private static TrustMode ReadMode(string word) =>
        word switch
        {
            "learn" => TrustMode.Learn,
            "warn" => TrustMode.Warn,
            "strict" => TrustMode.Strict,
            "unset" => TrustMode.None,
            _ => throw Values.Misuse($"Argument '{word}' not recognized. Must be one of: 'learn', 'warn', 'strict', 'unset'"),
        };
}
