namespace Crux.Operations.Files;

/// <summary>The answer of <c>crux muster</c>.</summary>
[AnswerOf("muster")]
public sealed record MusterJson(IReadOnlyList<MusterRecordJson> Records);
