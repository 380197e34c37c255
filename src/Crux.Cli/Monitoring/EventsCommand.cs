using System.CommandLine;
using Crux.Cli.Files;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations.Monitoring;

namespace Crux.Cli.Monitoring;

/// <summary><c>crux events</c>: what happened in the flock, and why.</summary>
internal static class EventsCommand
{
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
            LimitOption.Create("How many of the newest", 100)
        );
        var until = SinceOption.CreateUntil();
        var grep = new Option<string?>("--grep")
        {
            Description = "Only the events that have this text, in any case",
            HelpName = "TEXT",
        };
        var follow = new Option<bool>("--follow", "-f") { Description = "Go on with new events until Ctrl-C" };
        var command = new TaughtCommand(
            "events",
            "Shows what happened in the whole flock, and why.",
            Traits.InHorde | Traits.OnlyReads
        )
        {
            Arguments = { service },
            Options = { on, since, until, grep, limit, follow },
            Examples =
            [
                ("crux events --since 1h", "nodes, leaders, rollouts, starts and crashes"),
                ("crux events --since 7d --until 6d --grep evicted", "search one day"),
                ("crux events web1 -f", "follow one service"),
            ],
        };
        command
            .Reads(terminal, options, values => (Scope: Read(values), Follows: values.Get(follow)))
            .Answers(
                (session, it, token) => FlockEvents.ListAsync(session, it.Scope, token),
                (screen, _, reply) => WriteAll(screen, reply),
                when: it => !it.Follows
            )
            .Streams<FlockEventJson, FlockEventJson>(
                (session, it, tell, token) => FlockEvents.FollowAsync(session, it.Scope, tell, token),
                happened => happened,
                (screen, _, happened) => Write(screen, happened),
                isEndless: _ => true
            );
        return command;

        SurveyScope Read(Values values)
        {
            var range = SinceOption.Read(values, since, until);
            if (range.Until > 0 && values.Get(follow))
                throw Values.Misuse("Give --until or --follow, but not both");
            return new(values.Get(service) ?? "", values.GetNonEmpty(on), LimitOption.Read(values, limit), range.Since)
            {
                UntilUnixMs = range.Until,
                Text = values.Get(grep) ?? "",
            };
        }
    }

    private static void Write(Terminal terminal, FlockEventJson it) =>
        Paragraph.Write(
            terminal.Out,
            terminal,
            new Cell($"{it.At[..^5]}Z  {it.Kind, -9}", it.Trouble ? Tone.Bad : Tone.Faint),
            it.Kind == "alarm" ? $"{it.Node}: {it.Text}" : it.Text
        );

    private static void WriteAll(Terminal terminal, FlockEventsJson reply)
    {
        var events = reply.Events;
        if (events.Count == 0 || reply.Truncated)
            terminal.Out.WriteLine(reply.Truncated ? "There are older events; raise --limit." : "No event matches.");
        events.ForEach(happened => Write(terminal, happened));
    }
}
