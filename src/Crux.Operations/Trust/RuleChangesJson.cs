namespace Crux.Operations.Trust;

/// <summary>A change of the rules that was given.</summary>
[AnswerOf("trust allow", "trust deny", "trust drop", "trust mode", "trust restore")]
[AnswerOf("trust revoke", When = "with --service")]
public sealed record RuleChangesJson(ulong Sequence, uint Revision, IReadOnlyList<string> Changes)
{
    public static RuleChangesJson Of(ChangedRules changed) =>
        new(changed.Sequence, changed.Revision, [.. changed.Changes.Select(change => change.ToString())]);
}
