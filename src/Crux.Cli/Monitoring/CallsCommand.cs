using System.CommandLine;
using Crux.Cli.Text;
using Crux.Monitoring;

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
        var limit = MonitorClient.LimitOption("How many lines", 100);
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
        command.SetAction(
            (parsed, token) =>
            {
                var run = new CommandRun(terminal, options, parsed);
                var question = new Question
                {
                    Topic = Topic.Calls,
                    Service = parsed.GetValue(service) ?? "",
                    Limit = parsed.GetValue(limit),
                };
                return run.AskAsync(
                    (node, stop) => ShowAsync(run, new MonitorClient(run, node), question, stop),
                    token
                );
            }
        );
        return command;
    }

    private static async Task<int> ShowAsync(
        CommandRun run,
        MonitorClient client,
        Question question,
        CancellationToken cancellationToken
    )
    {
        var reply = await client.AskAsync(question, cancellationToken);
        var calls = reply
            .Calls.Select(it => new FlockCallJson(
                it.Caller,
                it.Target,
                it.Method,
                it.Outcome,
                it.Count,
                Words.At(it.LastUnixMs)
            ))
            .ToList();
        run.Answer(
            () => new FlockCallsJson(calls, reply.Truncated, reply.Missing),
            screen =>
            {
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
                    table.Write(screen);
                if (calls.Count == 0 || reply.Truncated)
                    screen.Out.WriteLine(
                        reply.Truncated
                            ? "There are more; raise --limit."
                            : "No matching call was reported since the nodes started."
                    );
            }
        );
        client.Warn(reply);
        return ExitCode.Ok;
    }
}
