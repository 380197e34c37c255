using Crux.Intent.Hordes;
using Crux.Operations.Lists;

namespace Crux.Cli.Text;

/// <summary>Writes what a horde says of its lists.</summary>
internal static class VerdictTable
{
    public static void Write(this VerdictJson verdict, Terminal terminal, bool isChange)
    {
        var table = new TextTable("RESOURCE", "QUOTA", "RESERVED", "HEADROOM");
        foreach (var use in verdict.Quotas)
        {
            var reserved =
                (isChange ? $"{AdmissionRules.Amount(use.Resource, use.Before)} -> " : "")
                + AdmissionRules.Amount(use.Resource, use.After);
            table.Add(
                use.Resource,
                VerdictJson.Limit(use.Resource, use.Limit),
                reserved,
                use.Limit == 0
                    ? "-"
                    : new Cell(
                        AdmissionRules.Amount(use.Resource, use.Limit - use.After),
                        use.After > use.Limit ? Tone.Bad : Tone.Good
                    )
            );
        }
        terminal.Out.WriteLine();
        table.Write(terminal);
        foreach (var it in verdict.Violations)
            Paragraph.Write(
                terminal.Out,
                terminal,
                it.Denied ? new Cell("deny", Tone.Bad) : new Cell("warn", Tone.Warn),
                $"{it.Rule}: {it.Text}."
            );
    }
}
