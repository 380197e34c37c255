namespace Crux.Operations.Trust;

/// <summary><c>crux trust learn --json</c>.</summary>
[AnswerOf("trust learn")]
public sealed record ProposalsJson(IReadOnlyList<RuleJson> Proposals, bool Accepted)
{
    public static ProposalsJson Of(ProposedRules proposed) =>
        new([.. proposed.Rules.Select(rule => RuleJson.Of(rule))], false);

    public static ProposalsJson OfAccepted(ChangedRules changed) =>
        new([.. changed.Changes.Select(change => RuleJson.Of(change.Rule!))], true);
}
