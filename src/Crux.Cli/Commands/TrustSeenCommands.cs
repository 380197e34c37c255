using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Operations.Trust;

namespace Crux.Cli.Commands;

/// <summary><c>crux trust why</c>, <c>log</c> and <c>learn</c>: what the rules do, and what they should.</summary>
internal static class TrustSeenCommands
{
    public static TaughtCommand CreateWhy(Terminal terminal, GlobalOptions options)
    {
        var from = new Argument<string>("FROM") { Description = "Who calls, by name" };
        var to = new Argument<string>("TO") { Description = "Who is called, by api or version" };
        var method = new Argument<string?>("METHOD") { Description = "'Greet' or 'galumph.Galumph/Greet'; omit it for any method that no rule names", Arity = ArgumentArity.ZeroOrOne };
        var command = new TaughtCommand("why", "Shows whether a call is allowed, and the deciding rule or the closest match.", Traits.OnlyReads)
        {
            Examples = [("crux trust why web galumph2 galumph.Galumph/Register", "exit code 0: it may; 1: it may not"), ("crux trust why web galumph2", "whether it may call all methods, and which rules speak of some")],
        };
        command.Add(from);
        command.Add(to);
        command.Add(method);
        command.Reads(terminal, options, values => new SupposedCall(values.Get(from)!, values.Get(to)!, values.Get(method)))
            .Answers(CallExplanation.ExplainAsync, ruling => ruling.Answer, WriteRuling);
        return command;
    }

    public static TaughtCommand CreateLog(Terminal terminal, GlobalOptions options)
    {
        var command = new TaughtCommand("log", "Counts the calls to this node's services that no rule allowed, both refused and passed.",
            Traits.OnlyReads)
        {
            Examples = [("crux trust log", "the newest first"), ("crux trust log --json | jq '.calls[] | select(.passed | not)'", "only what was refused")],
        };
        command.Reads(terminal, options, _ => default(NoRequest))
            .Answers(RecordedCalls.ListAsync, WriteCalls);
        return command;
    }

    public static TaughtCommand CreateLearn(Terminal terminal, GlobalOptions options)
    {
        var accept = new Option<bool>("--accept") { Description = "Make these rules; needs --operator-key" };
        var command = new TaughtCommand("learn", "Proposes rules from the calls that this node's services received, and from the callers that they declare.")
        {
            Examples = [("crux trust learn", "look first; on each node that serves"), ("crux trust learn --accept --operator-key prod.operator", "and make them")],
        };
        command.Add(accept);
        command.Add(options.Believe);
        command.Reads(terminal, options, values => values.Get(accept))
            .Answers((session, _, token) => RecordedCalls.ProposeAsync(session, default, token), ProposalsJson.Of, WriteProposed, when: accepts => !accepts)
            .Answers((session, _, token) => RecordedCalls.AcceptAsync(session, default, token), ProposalsJson.OfAccepted, WriteAccepted);
        return command;
    }

    private static void WriteRuling(Terminal terminal, SupposedCall call, CallRuling ruling)
    {
        var (answer, question, partial, caller, target, method, isForNeighbours) = ruling;
        var mode = answer.Mode;
        var all = method ?? (partial.Count == 0 ? "every method" : "every other method");
        terminal.Out.WriteLine(question.Verdict switch
        {
            { Ground: TrustGround.Allowed } => $"Yes: {caller} may call {all} of {target}.",
            { Ground: TrustGround.Denied } => $"No: a rule denies it to {caller}, and deny rules override allow rules.",
            _ when isForNeighbours => "No, unless it runs on the same node: no rule allows it, and modes do not apply to that method.",
            { IsPermitted: true } => $"Yes, though no rule allows {(method is null ? all : "it")}: {target} is in mode {mode}.",
            _ => $"No: no rule allows {(method is null ? all : "it")}, and {target} is in mode {mode}.",
        });
        foreach (var rule in partial)
            terminal.Out.WriteLine($"Of some methods, {RuleSheet.IdOf(rule)}: {rule}");
        if (question.Deciding is { } decided)
            terminal.Out.WriteLine($"By {(answer.Rule!.BuiltIn ? "a built-in rule" : RuleSheet.IdOf(decided))}: {decided}");
        if (question.Nearest is { } nearest)
            terminal.Out.WriteLine($"Nearest, {RuleSheet.IdOf(nearest)}: {nearest}; {answer.Misses}.");
        if (question.Verdict.Ground == TrustGround.NoRule)
            terminal.Out.WriteLine($"To allow it: crux trust allow {caller} {target}{(method is null ? "" : $" {method}")} --operator-key FILE");
    }

    private static void WriteCalls(Terminal terminal, NoRequest _, CallsJson answer)
    {
                if (answer.Calls.Count == 0)
                {
                    terminal.Out.WriteLine("Nothing: this node's services have had no call since it started, or rules allowed them all.");
                    return;
                }
                var table = new TextTable("LAST", "WHAT", "COUNT", "FROM", "TO", "METHOD");
                foreach (var call in answer.Calls)
                {
                    table.Add(
                        call.LastAt, call.Denied ? new Cell("denied", Tone.Bad) : call.Passed ? new Cell("passed", Tone.Warn) : new Cell("refused", Tone.Bad), Words.Number(call.Count),
                        new Cell(call.From, Tone.Strong), call.To, call.Path.TrimStart('/'));
                }
                table.Write(terminal);
    }

    private static void WriteProposed(Terminal terminal, bool _, ProposedRules proposed)
    {
        var (proposals, hasCalls, hasUnnameable) = proposed;
                foreach (var rule in proposals)
                    terminal.Out.WriteLine(rule.ToString());
                terminal.Out.WriteLine(
                    proposals.Count > 0 ? "This is what passed on this node. Make these rules with 'crux trust learn --accept --operator-key FILE'; each makes its service strict, unless a mode was set."
                    : !hasCalls ? "Nothing to propose: this node's services have had no call since it started, or rules allowed them all."
                    : hasUnnameable ? "Nothing to propose."
                    : "Nothing to propose: rules already cover every call that passed on this node.");
    }

    private static void WriteAccepted(Terminal terminal, bool _, ChangedRules changed)
    {
        foreach (var change in changed.Changes)
            terminal.Out.WriteLine($"+ {change.Rule}");
        TrustChangeCommands.WriteRevision(terminal, changed);
    }
}
