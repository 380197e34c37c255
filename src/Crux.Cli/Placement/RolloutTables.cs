using Crux.Cli.Text;
using Crux.Intent;
using Crux.Operations;
using Crux.Operations.Services;
using Crux.Scheduling;
using Crux.Scheduling.Rollouts;

namespace Crux.Cli.Placement;

/// <summary>Writes rollouts to a terminal.</summary>
internal static class RolloutTables
{
    public static void Write(Terminal terminal, ServiceState service, string lastOutput)
    {
        foreach (var line in RolloutText.Ladder(service))
            terminal.Out.WriteLine(Words.Printable(line));
        if (lastOutput.Length > 0)
            terminal.Out.WriteLine("The failing instance's last output:");
        foreach (var line in lastOutput.Split('\n', StringSplitOptions.RemoveEmptyEntries))
            terminal.Out.WriteLine($"  | {Words.Printable(line)}");
    }

    public static void WriteTable(
        Terminal terminal,
        IEnumerable<(string Name, string State, RolloutSummary Summary)> rows
    )
    {
        var table = new TextTable("NAME", "#", "STARTED", "CAUSE", "VERSION", "STATE", "TOOK", "");
        foreach (var (name, state, it) in rows)
        {
            var tone =
                it.Reason.Length > 0 ? Tone.Bad
                : state == RolloutStates.Of(RolloutPhase.Done) ? Tone.Good
                : Tone.Warn;
            var took =
                it.EndedUnixMs == 0
                    ? "-"
                    : SpanText.Brief(TimeSpan.FromMilliseconds(Math.Max(0, it.EndedUnixMs - it.StartedUnixMs)));
            table.Add(
                new Cell(name, Tone.Strong),
                $"{it.Number}",
                Words.At(it.StartedUnixMs)[..^5] + "Z",
                it.Cause,
                RolloutText.Versions(it),
                new Cell(state, tone),
                took,
                it.Reason
            );
        }
        table.Write(terminal);
    }
}
