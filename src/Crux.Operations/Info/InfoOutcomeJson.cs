namespace Crux.Cli.Info;

/// <summary>The answer of a write.</summary>
[AnswerOf("info put", "info delete", "info txn", "manifest delete")]
internal sealed record InfoOutcomeJson(bool Succeeded, long Revision);
