using System.Globalization;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Operations.Overlay;
using Crux.Operations.Services;
using Crux.Overlay;

namespace Crux.Cli.Overlay;

/// <summary>Writes the state of an update of fulcrum to a terminal.</summary>
internal static class OverlayTables
{
    public static void Write(Terminal terminal, OverlayStatus status)
    {
        if (OverlayRules.Read(status.Rollout.Order) is not { } order)
        {
            terminal.Out.WriteLine(OverlayText.NeverUpdated);
            return;
        }
        var table = new TextTable("NODE", "VERSION", "STATE", "");
        foreach (var node in status.Nodes.OrderBy(it => it.Name, NaturalOrder.Instance))
            table.Add(
                new Cell(node.Name, Tone.Strong),
                node.Version.Length > 0 ? node.Version : "-",
                new Cell(OverlayText.WordFor(node.Stage), ToneOf(node.Stage)),
                node.Reason
            );
        table.Write(terminal);
        terminal.Out.WriteLine(
            $"The update to {OverlayRules.NameOf(order)} is {OverlayText.WordFor(OverlayText.PhaseOf(status))}: {OverlayText.DoneIn(status)} of {status.Nodes.Count} nodes run it."
        );
        if (OverlayText.FailedOf(status) is not { LastOutput.Length: > 0 } failed)
            return;
        terminal.Out.WriteLine(new Cell($"Its last output on {failed.Name}:").Text);
        foreach (var line in failed.LastOutput.Split('\n', StringSplitOptions.RemoveEmptyEntries))
            terminal.Out.WriteLine($"  | {Words.Printable(line)}");
    }

    /// <summary>For an order, which the operation has reported itself.</summary>
    public static void WriteAfterWait(Terminal terminal, WaitChoice wait, OverlayStatus status)
    {
        if (wait.IsAsked)
            Write(terminal, status);
    }

    public static void WriteHistory(Terminal terminal, IReadOnlyList<FulcrumPastUpdateJson> updates)
    {
        var table = new TextTable("ORDERED (UTC)", "TO", "STATE", "");
        foreach (var update in updates)
            table.Add(
                update.OrderedAt.ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture),
                new Cell(update.To, Tone.Strong),
                update.State,
                update.Reason
            );
        if (updates.Count == 0)
            terminal.Out.WriteLine(OverlayText.NeverUpdated);
        else
            table.Write(terminal);
    }

    private static Tone ToneOf(NodeStage stage) =>
        stage switch
        {
            NodeStage.Done => Tone.Good,
            NodeStage.Failed or NodeStage.Refused => Tone.Bad,
            NodeStage.Unknown => Tone.Warn,
            _ => Tone.Plain,
        };
}
