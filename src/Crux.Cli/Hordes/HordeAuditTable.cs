using Crux.Cli.Text;
using Crux.Operations.Trust;

namespace Crux.Cli.Hordes;

/// <summary>The part of <c>crux audit</c> about hordes.</summary>
internal static class HordeAuditTable
{
    public static void Write(Terminal terminal, IReadOnlyList<HordeActionJson> actions)
    {
        if (actions.Count == 0)
            return;
        terminal.Out.WriteLine();
        TableOf(actions).Write(terminal);
    }

    public static TextTable TableOf(IReadOnlyList<HordeActionJson> actions)
    {
        var table = new TextTable("TAKEN", "HORDE", "NODE", "OPERATOR", "WHAT");
        actions
            .ToList()
            .ForEach(it =>
                table.Add(
                    it.TakenAt,
                    it.Horde.Length > 0 ? it.Horde : "-",
                    it.Node,
                    new Cell(it.Operator, Tone.Strong),
                    it.What
                )
            );
        return table;
    }
}
