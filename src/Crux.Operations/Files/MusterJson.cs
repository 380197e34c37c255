namespace Crux.Cli.Files;

/// <summary>The answer of <c>crux muster</c>.</summary>
[AnswerOf("muster")]
internal sealed record MusterJson(IReadOnlyList<MusterRecordJson> Records);
