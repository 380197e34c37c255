namespace Crux.Operations.Trust;

/// <summary><c>crux trust rules --json</c>.</summary>
[AnswerOf("trust rules")]
public sealed record RulesJson(
    string Group,
    uint Revision,
    ulong? Order,
    string Mode,
    bool Missing,
    string NotKept,
    IReadOnlyList<RuleJson> Rules,
    IReadOnlyList<RuleModeJson> Modes,
    IReadOnlyList<KeyBanJson> Revoked
)
{
    public static RulesJson Of(RuleListing listing)
    {
        var (sheet, mode, rules) = listing;
        return new(
            sheet.Group,
            sheet.Set.Revision,
            sheet.Source?.Order.Sequence,
            mode is { } set ? RuleSheet.Word(set) : "",
            sheet.Reply.Missing,
            sheet.Reply.NotKept,
            [.. rules.Select(it => RuleJson.Of(it.Rule, it.BuiltIn))],
            [.. sheet.Set.Modes.Select(it => new RuleModeJson(it.Key.ToString(), RuleSheet.Word(it.Value)))],
            [.. sheet.Set.Bans.Select(KeyBanJson.Of)]
        );
    }
}
