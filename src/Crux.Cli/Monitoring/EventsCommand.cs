using System.CommandLine;
using Crux.Cli.Files;
using Crux.Cli.Text;
using Crux.Monitoring;
using Crux.Monitoring.Surveys;

namespace Crux.Cli.Monitoring;

/// <summary><c>crux events</c>: what happened in the flock, and why.</summary>
internal static class EventsCommand
{
    /// <summary>A follower asks again for this much of the past, because clocks differ and nodes answer late.</summary>
    private const int OverlapMs = 60_000;

    private static readonly TimeSpan FollowPeriod = TimeSpan.FromSeconds(2);

    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var service = new Argument<string?>("SERVICE")
        {
            Description = "Only this service",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var (on, since, limit) = (
            NodeSetOption.Create("Only what these nodes recorded"),
            SinceOption.Create(),
            MonitorClient.LimitOption("How many of the newest", 100)
        );
        var follow = new Option<bool>("--follow", "-f") { Description = "Go on with new events until Ctrl-C" };
        var command = new TaughtCommand(
            "events",
            "Shows what happened in the whole flock, and why.",
            Traits.InHorde | Traits.OnlyReads
        )
        {
            Arguments = { service },
            Options = { on, since, limit, follow },
            Examples =
            [
                ("crux events --since 1h", "nodes, leaders, rollouts, starts and crashes"),
                ("crux events web1 -f", "follow one service"),
            ],
        };
        command.SetAction(
            (parsed, token) =>
            {
                var run = new CommandRun(terminal, options, parsed);
                var question = new Question
                {
                    Topic = Topic.Events,
                    Service = parsed.GetValue(service) ?? "",
                    Limit = parsed.GetValue(limit),
                    SinceUnixMs = parsed.GetValue(since),
                };
                var follows = parsed.GetValue(follow);
                return follows
                    ? run.FollowAsync(end => run.AskAsync(AskAsync, end), token)
                    : run.AskAsync(AskAsync, token);

                async Task<int> AskAsync(NodeConnection node, CancellationToken stop)
                {
                    var monitor = await MonitorClient.OnAsync(run, node, parsed.GetValue(on), stop);
                    return await (
                        follows ? FollowAsync(run, monitor, question, stop) : ShowAsync(run, monitor, question, stop)
                    );
                }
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
        var events = reply.Events.Reverse().ToList();
        run.Answer(
            () => new FlockEventsJson(events.ConvertAll(Describe), reply.Truncated, reply.Missing),
            screen =>
            {
                if (events.Count == 0 || reply.Truncated)
                    screen.Out.WriteLine(
                        reply.Truncated ? "There are older events; raise --limit." : "No event matches."
                    );
                events.ForEach(happened => Write(screen, happened));
            }
        );
        client.Warn(reply);
        return ExitCode.Ok;
    }

    private static async Task<int> FollowAsync(
        CommandRun run,
        MonitorClient client,
        Question question,
        CancellationToken cancellationToken
    )
    {
        var (shown, warned) = (new HashSet<FlockEvent>(), new List<string>());
        while (true)
        {
            var reply = await client.AskAsync(question, cancellationToken);
            // Near the start of the overlap, another node's copy of an event that was shown can surface.
            foreach (
                var happened in reply
                    .Events.Reverse()
                    .Where(it => !shown.Any(old => SurveyMerge.IsCopy(old, it)) && shown.Add(it))
            )
                run.Tell(() => Describe(happened), screen => Write(screen, happened));
            foreach (var warning in reply.Warnings.Except(warned))
                Paragraph.Write(run.Terminal.Error, run.Terminal, new Cell("!", Tone.Warn), warning);
            (warned, question.Limit) = ([.. reply.Warnings], SurveyMerge.MaxLimit);
            if (reply.Events.Count > 0)
                question.SinceUnixMs = Math.Max(
                    reply.Truncated ? reply.Events[^1].UnixMs : question.SinceUnixMs,
                    Math.Min(reply.Events[0].UnixMs, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds()) - OverlapMs
                );
            shown.RemoveWhere(it => it.UnixMs < question.SinceUnixMs - OverlapMs);
            await Task.Delay(FollowPeriod, cancellationToken);
        }
    }

    private static FlockEventJson Describe(FlockEvent it) =>
        new(Words.At(it.UnixMs), it.Kind, it.Text, it.Node, it.Service, it.Trouble);

    private static void Write(Terminal terminal, FlockEvent it) =>
        Paragraph.Write(
            terminal.Out,
            terminal,
            new Cell($"{Words.At(it.UnixMs)[..^5]}Z  {it.Kind, -9}", it.Trouble ? Tone.Bad : Tone.Faint),
            it.Kind == "alarm" ? $"{it.Node}: {it.Text}" : it.Text
        );
}
