using Crux.Cli.Text;
using Crux.Operations;
using Crux.Operations.Alerts;

namespace Crux.Cli.Alerts;

/// <summary>The text of <c>crux alert</c>.</summary>
internal static class AlertTables
{
    /// <summary>Further alerts are only counted.</summary>
    private const int MaxShown = 30;

    /// <summary>Without its milliseconds.</summary>
    public static string TimeOf(string at) => $"{at[..^5]}Z";

    public static void WriteAdded(Terminal terminal, ReceiverJson it)
    {
        var what =
            it.Type == "heartbeat"
                ? $"{it.Name} is called every minute while no alert is open"
                : $"Alerts go to {it.Name} ({it.Type})";
        var filter = FilterOf(it) is { Length: > 0 } text ? $", for {text}" : "";
        terminal.Out.WriteLine($"{what}{filter}. Try it with 'crux alert test {it.Name}'.");
    }

    public static void Write(Terminal terminal, NoRequest _, AlertsJson answer)
    {
        if (answer.Receivers.Count == 0)
        {
            terminal.Out.WriteLine("Nobody gets alerts. Run 'crux alert add NAME URL'.");
            return;
        }
        var receivers = new TextTable("NAME", "TYPE", "GETS", "LAST DELIVERED", "STATE");
        foreach (var it in answer.Receivers)
        {
            var filter = FilterOf(it) is { Length: > 0 } text ? text : "all";
            receivers.Add(
                new Cell(it.Name, Tone.Strong),
                it.Type,
                filter,
                it.LastDelivered is { } at ? TimeOf(at) : "-",
                StateOf(it)
            );
        }
        receivers.Write(terminal);
        terminal.Out.WriteLine();
        if (answer.Alerts.Count == 0)
        {
            terminal.Out.WriteLine("No alert in the last day.");
            return;
        }
        var alerts = new TextTable("SINCE", "ENDED", "KIND", "PROBLEM");
        foreach (var it in answer.Alerts.Take(MaxShown))
        {
            var ended = it.Ended is { } at
                ? new Cell(TimeOf(at))
                : new("open", it.Problem.Critical ? Tone.Bad : Tone.Warn);
            alerts.Add(TimeOf(it.Since), ended, it.Problem.Kind, it.Problem.Text);
        }
        alerts.Write(terminal);
        if (answer.Alerts.Count + answer.FurtherAlerts - MaxShown is > 0 and var more)
            terminal.Out.WriteLine($"and {more} more");
    }

    private static Cell StateOf(ReceiverJson it) =>
        it switch
        {
            { MutedUntil: { } until } => new($"muted until {TimeOf(until)}", Tone.Warn),
            { Failure: { } failure } => new($"failing: {failure}", Tone.Bad),
            { LastDelivered: null } => new("untested"),
            _ => new("ok", Tone.Good),
        };

    private static string FilterOf(ReceiverJson it)
    {
        string?[] parts =
        [
            it.Horde is null ? null : $"horde {it.Horde}",
            it.Lists.Count == 0 ? null : $"list {string.Join(',', it.Lists)}",
            it.Kinds.Count == 0 ? null : $"kind {string.Join(',', it.Kinds)}",
        ];
        return string.Join("; ", parts.OfType<string>());
    }
}
