using Crux.Cli.Text;
using Crux.Intent;
using Crux.Intent.Hordes;

namespace Crux.Cli.Hordes;

/// <summary>What a horde says of its lists.</summary>
internal sealed record VerdictJson(bool Admitted, IReadOnlyList<QuotaUse> Quotas, IReadOnlyList<Violation> Violations)
{
    public static VerdictJson? Of(AdmissionVerdict? verdict) =>
        verdict is null ? null : new(!verdict.Violations.Any(it => it.Denied), verdict.Quotas, verdict.Violations);

    public static string Limit(string resource, long limit) =>
        limit == 0 ? "-" : AdmissionRules.Amount(resource, limit);

    public void Write(Terminal terminal, bool isChange)
    {
        var table = new TextTable("RESOURCE", "QUOTA", "RESERVED", "HEADROOM");
        foreach (var use in Quotas)
        {
            var reserved =
                (isChange ? $"{AdmissionRules.Amount(use.Resource, use.Before)} -> " : "")
                + AdmissionRules.Amount(use.Resource, use.After);
            table.Add(
                use.Resource,
                Limit(use.Resource, use.Limit),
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
        foreach (var it in Violations)
            Paragraph.Write(
                terminal.Out,
                terminal,
                it.Denied ? new Cell("deny", Tone.Bad) : new Cell("warn", Tone.Warn),
                $"{it.Rule}: {it.Text}."
            );
    }
}
