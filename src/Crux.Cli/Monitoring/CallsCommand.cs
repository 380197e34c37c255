using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Operations.Monitoring;

namespace Crux.Cli.Monitoring;

/// <summary><c>crux calls</c>: who calls whom in the whole flock.</summary>
internal static class CallsCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var service = new Argument<string?>("SERVICE")
        {
            Description = "Only calls from or to this service",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var limit = LimitOption.Create("How many lines", 100);
        var command = new TaughtCommand(
            "calls",
            "Counts who calls whom in the whole flock, and what was denied.",
            Traits.InHorde | Traits.OnlyReads
        )
        {
            Arguments = { service },
            Options = { limit },
            Examples = [("crux calls galumph2", "its callers, and whom it calls")],
        };
        command
            .Reads(terminal, options, values => new SurveyScope(
                values.Get(service) ?? "",
                Nodes: null,
                LimitOption.Read(values, limit)
            ))
            .Answers(FlockCalls.CountAsync, Write);
        return command;
    }

    private static void Write(Terminal terminal, SurveyScope _, FlockCallsJson reply)
    {
        var calls = reply.Calls;
        var table = new TextTable("FROM", "TO", "OUTCOME", "COUNT", "LAST", "METHOD");
        foreach (var it in calls)
        {
            var tone = it.Outcome switch
            {
                "allowed" => Tone.Good,
                "passed" => Tone.Warn,
                _ => Tone.Bad,
            };
            table.Add(
                new Cell(it.From, Tone.Strong),
                it.To,
                new Cell(it.Outcome, tone),
                Words.Number(it.Count),
                it.LastAt[..^5] + "Z",
                it.Method
            );
        }
        if (calls.Count > 0)
            table.Write(terminal);
        if (calls.Count == 0 || reply.Truncated)
            terminal.Out.WriteLine(
                reply.Truncated
                    ? "There are more; raise --limit."
                    : "No matching call was reported since the nodes started."
            );
    }
}
