using System.CommandLine;
using System.Globalization;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Operations.Flock;
using Crux.Protos;

namespace Crux.Cli.Commands;

/// <summary><c>crux watch</c>: stream this node's events, until Ctrl-C.</summary>
internal static class WatchCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var command = new TaughtCommand("watch", "Streams this node's events. Ctrl-C ends it, with exit code 0.", Traits.OnlyReads)
        {
            Examples =
            [
                ("crux watch", "members, leaders, services, the registry, start-up, alarms"),
                ("crux watch --json | jq -r 'select(.kind == \"leader\").text'", "leaders only"),
            ],
        };
        command.Reads(terminal, options, _ => default(NoRequest)).Streams<Event, EventJson>(NodeEvents.WatchAsync, EventJson.Of, (screen, _, happened) => Write(happened, screen), isEndless: _ => true);
        return command;
    }

    private static void Write(Event happened, Terminal terminal)
    {
        var at = DateTimeOffset.FromUnixTimeMilliseconds(happened.UnixMs).LocalDateTime.ToString("HH:mm:ss.fff", CultureInfo.InvariantCulture);
        var tone = happened.Kind == "alarm" ? Tone.Bad : Tone.Strong;
        Paragraph.Write(terminal.Out, terminal, new Cell($"{at}  {happened.Kind,-8}", tone), happened.Text);
    }
}
