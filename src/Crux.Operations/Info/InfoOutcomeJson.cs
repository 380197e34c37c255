namespace Crux.Operations.Info;

/// <summary>The answer of a write.</summary>
[AnswerOf("info put", "info delete", "info txn", "manifest delete")]
public sealed record InfoOutcomeJson(bool Succeeded, long Revision);
