using Crux.Cli.Commands;
using Crux.Protos;

namespace Crux.Cli.Json;

/// <summary><c>crux trust learn --json</c>.</summary>
[AnswerOf("trust learn")]
internal sealed record ProposalsJson(IReadOnlyList<RuleJson> Proposals, bool Accepted)
{
    public static ProposalsJson Of(ProposedRules proposed) => new([.. proposed.Rules.Select(rule => RuleJson.Of(rule))], false);

    public static ProposalsJson OfAccepted(ChangedRules changed) => new([.. changed.Changes.Select(change => RuleJson.Of(change.Rule!))], true);
}
